heartbeat:
  hosts: # use the names that uname -n prints; the first host is the preferred node
    serv-a: { ansible_host: 192.168.77.1 }
    serv-b: { ansible_host: 192.168.77.2 }
  vars:
    ansible_user: root
    heartbeatd_vip: 192.168.77.100/24/eth0
    heartbeatd_links: [bcast eth0 eth1]
    heartbeatd_settings: [deadtime 5, initdead 20]
