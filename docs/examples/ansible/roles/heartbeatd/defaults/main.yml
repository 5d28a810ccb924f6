# What is installed: a .deb or .rpm beside the playbook, or a name that the package manager of the machines knows.
# Empty: it is there already.
heartbeatd_package: heartbeatd

# The group of the inventory with the nodes. The first one serves when all is well.
# A host that is not named as uname -n prints it needs heartbeatd_name, one whose ansible_host is no address heartbeatd_address.
heartbeatd_group: heartbeat

# The answers for hb_init(8), which writes the files.
heartbeatd_vip: "" # the address of the service: 10.0.0.3/24, or 10.0.0.3/24/eth0
heartbeatd_services: [] # scripts or units that run with it, in the order of their start
heartbeatd_groups: [] # further lines of haresources: serv-b 10.0.0.4/24 mysql
heartbeatd_drbd: "" # a disk that is mirrored already (tutorial/first-mirror.md) as r0, and where it is mounted: /dev/sdb1:/data
heartbeatd_fence: [] # serv-a=fence_ipmilan:ip=10.0.1.1,username=admin,password=secret
heartbeatd_witness: ""

# How the nodes hear each other, as ha.cf says it. Two ways are better: [bcast eth0 eth1].
# Where there is no broadcast, one line for each node: [ucast eth0 10.0.0.1, ucast eth0 10.0.0.2].
heartbeatd_links: ["bcast {{ ansible_facts.default_ipv4.interface }}"]

# Further lines of ha.cf and haext.cf: [deadtime 5, auto_failback on, monitor apache2 interval=10s http://127.0.0.1/].
heartbeatd_settings: []

# The whole text of authkeys, from a vault. Empty: the first node makes a secret, and the others get it.
# To change it while the cluster runs, follow the three steps of how-to/operate.md, "Change the secret", with a run for each.
heartbeatd_authkeys: ""
