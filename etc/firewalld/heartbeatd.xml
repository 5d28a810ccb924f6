<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>heartbeatd</short>
  <description>Heartbeats between the nodes of a cluster, and requests to its witness.</description>
  <port protocol="udp" port="694"/>
</service>
