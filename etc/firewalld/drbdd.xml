<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>drbdd</short>
  <description>Replication of the first twelve mirrors.</description>
  <port protocol="tcp" port="7788-7799"/>
</service>
