all:
  vars:
    ansible_user: root
  children:
    witnesses:
      hosts:
        witness: { ansible_host: 192.0.2.101 }
    heartbeat:
      hosts: # Use the names that uname -n prints.
        serv-a: { ansible_host: 192.0.2.11, heartbeatd_replication: 198.51.100.11 }
        serv-b: { ansible_host: 192.0.2.12, heartbeatd_replication: 198.51.100.12 }
      vars:
        heartbeatd_links: [bcast eth0 eth1]
        heartbeatd_witness: witness
        heartbeatd_added:
          - { name: shop, services: [postgresql], vip: 192.0.2.10/24, disk: /dev/sdb }
          - { name: mail, services: [postfix, dovecot], vip: 192.0.2.20/24, size: 10G }
        heartbeatd_restic: sftp:restic@192.0.2.100:cluster
