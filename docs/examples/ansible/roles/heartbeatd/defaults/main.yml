# Each package is a .deb or .rpm file next to the playbook, or a name from the nodes' repositories. Leave it empty if it is installed.
heartbeatd_package: heartbeatd
heartbeatd_drbdd_package: drbdd # It is installed only if a group in heartbeatd_added has a mirror.

# The inventory group that contains the nodes. Its first host is the preferred node.
# Set heartbeatd_name for a host whose inventory name differs from uname -n, heartbeatd_address if its ansible_host is not an IP address,
# and heartbeatd_replication to its address on the replication link.
heartbeatd_group: heartbeat

# The verbs need ssh between the nodes, and to the witness. The role gives root a key for that, unless this is false.
heartbeatd_trust: true

# The groups for hb-add(8). Install their services first. Each has a name, and may have services, vip, disk, size and further options:
# - { name: shop, services: [postgresql], vip: 192.0.2.10/24, disk: /dev/sdb, options: [--fstype=xfs] }
# A later run can change the vip. It ignores the size and the options of a group that exists, and removes no group.
heartbeatd_added: []

# The operand of hb-witness(8). If the inventory has a host of that name, the nodes may log in there.
heartbeatd_witness: ""

# The repository for "hb backup --restic", and the interval of the backups.
heartbeatd_restic: ""
heartbeatd_backup_every: 1h

# Lines for haext.cf, also about the groups in heartbeatd_added: [prefer mail serv-b].
heartbeatd_haext: []

# A directory next to the playbook with files of the services, such as etc/nginx/nginx.conf, for hb-apply(8).
heartbeatd_files: ""

# These become the options of hb-init(8). A later run applies the lines that a changed variable changes.
heartbeatd_fence: [] # serv-a=fence_ipmilan:ip=203.0.113.11,username=admin,password=secret
heartbeatd_vip: "" # the virtual IP of a first group without a new mirror: 192.0.2.10/24 or 192.0.2.10/24/eth0
heartbeatd_services: [] # the units or resource scripts of that group, in start order
heartbeatd_drbd: "" # the disk of its existing DRBD resource r0, and its mount point: /dev/sdb:/srv/data
heartbeatd_groups: [] # additional lines for haresources: serv-b 192.0.2.20/24 nginx

# The heartbeat links, as lines of ha.cf. Use two if you can: [bcast eth0 eth1].
# On a network without broadcast, give one line for each node: [ucast eth0 192.0.2.11, ucast eth0 192.0.2.12].
heartbeatd_links: ["bcast {{ ansible_facts.default_ipv4.interface }}"]

# Additional lines for ha.cf and haext.cf: [deadtime 5, auto_failback on, monitor apache2 interval=10s http://127.0.0.1/].
heartbeatd_settings: []

# The contents of authkeys, from a vault. If it is empty, hb init creates a secret.
# To change the secret of a running cluster, follow CHANGING THE KEY in authkeys(5), with one run of the playbook for each step.
heartbeatd_authkeys: ""
