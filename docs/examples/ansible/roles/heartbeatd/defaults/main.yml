# The package to install: a .deb or .rpm file next to the playbook, or a name from the nodes' repositories.
# Leave it empty if heartbeatd is already installed.
heartbeatd_package: heartbeatd

# The inventory group that contains the nodes. Its first host is the preferred node.
# Set heartbeatd_name for a host whose inventory name differs from uname -n, and heartbeatd_address if its ansible_host is not an IP address.
heartbeatd_group: heartbeat

# These become the options of hb_init(8), which writes the configuration files.
heartbeatd_vip: "" # the virtual IP: 192.0.2.10/24 or 192.0.2.10/24/eth0
heartbeatd_services: [] # the units or resource scripts of its group, in start order
heartbeatd_groups: [] # additional lines for haresources: serv-b 192.0.2.20/24 nginx
heartbeatd_drbd: "" # the disk of the existing DRBD resource r0, and its mount point: /dev/sdb:/srv/data
heartbeatd_fence: [] # serv-a=fence_ipmilan:ip=203.0.113.11,username=admin,password=secret
heartbeatd_witness: ""

# The heartbeat links, as lines of ha.cf. Use two if you can: [bcast eth0 eth1].
# On a network without broadcast, give one line for each node: [ucast eth0 192.0.2.11, ucast eth0 192.0.2.12].
heartbeatd_links: ["bcast {{ ansible_facts.default_ipv4.interface }}"]

# Additional lines for ha.cf and haext.cf: [deadtime 5, auto_failback on, monitor apache2 interval=10s http://127.0.0.1/].
heartbeatd_settings: []

# The contents of authkeys, from a vault. If it is empty, the first node creates a secret and the other nodes copy it.
# To change the secret of a running cluster, follow CHANGING THE KEY in authkeys(5), with one run of the playbook for each step.
heartbeatd_authkeys: ""
