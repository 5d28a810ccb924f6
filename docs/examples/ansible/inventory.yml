heartbeat:
  hosts: # use the names that uname -n prints; the first host is the preferred node
    serv-a: { ansible_host: 192.0.2.11 }
    serv-b: { ansible_host: 192.0.2.12 }
  vars:
    ansible_user: root
    heartbeatd_vip: 192.0.2.10/24/eth0
    heartbeatd_links: [bcast eth0 eth1]
    heartbeatd_settings: [deadtime 5, initdead 20]
