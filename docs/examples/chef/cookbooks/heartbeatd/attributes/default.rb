# The same on all nodes.

# What is installed: the path of a .deb or .rpm, or a name that the package manager knows. nil: it is there already.
# After an upgrade the old program goes on; how-to/install.md, "Upgrade", says how the new one begins, on one machine after the other.
default['heartbeatd']['package'] = 'heartbeatd'

# The lines of authkeys, as hb_keygen prints them: ["auth 1", "1 sha1 3f0c84d0b1c9a6f2"]. Only root may read the file with them. A Chef server stores attributes; with one, take them from an encrypted data bag,
# and put them into node.run_state['heartbeatd_authkeys'] before this recipe runs.
# To change them while the cluster runs, follow the three steps of how-to/operate.md, "Change the secret", each on all nodes.
default['heartbeatd']['authkeys'] = nil

# The answers for hb_init(8), which writes the files.
default['heartbeatd']['nodes'] = {}     # uname -n => address; the first one serves when all is well
default['heartbeatd']['vip'] = nil      # the address of the service: 10.0.0.3/24, or 10.0.0.3/24/eth0
default['heartbeatd']['services'] = []  # scripts or units that run with it, in the order of their start
default['heartbeatd']['groups'] = []    # further lines of haresources: serv-b 10.0.0.4/24 mysql
default['heartbeatd']['drbd'] = nil     # a disk that is mirrored already (tutorial/first-mirror.md) as r0, and where it is mounted: /dev/sdb1:/data
default['heartbeatd']['fence'] = []     # serv-a=fence_ipmilan:ip=10.0.1.1,username=admin,password=secret
default['heartbeatd']['witness'] = nil

# How the nodes hear each other, as ha.cf says it. Two ways are better: bcast eth0 eth1.
# Where there is no broadcast, one line for each node: ucast eth0 10.0.0.1, ucast eth0 10.0.0.2.
default['heartbeatd']['links'] = ["bcast #{node['network']['default_interface']}"]

# Further lines of ha.cf and haext.cf: deadtime 5, auto_failback on, monitor apache2 interval=10s http://127.0.0.1/
default['heartbeatd']['settings'] = []
