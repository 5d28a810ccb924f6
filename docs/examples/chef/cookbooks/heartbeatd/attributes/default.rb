# These attributes must be the same on all nodes.

# The package to install: the path of a .deb or .rpm file, or a name from the node's repositories. Use nil if heartbeatd is already installed.
# After an upgrade, the old version keeps running. Restart one node at a time, as "Upgrade" in how-to/install.md describes.
default['heartbeatd']['package'] = 'heartbeatd'

# The lines of authkeys, as hb_keygen prints them: ["auth 1", "1 sha1 SECRET"]. Make the file that contains them readable by root only.
# A Chef server stores attributes, so with a server, read the lines from an encrypted data bag
# and put them into node.run_state['heartbeatd_authkeys'] before this recipe runs.
# To change the secret of a running cluster, follow CHANGING THE KEY in authkeys(5), and complete each step on all nodes.
default['heartbeatd']['authkeys'] = nil

# These become the options of hb_init(8), which writes the configuration files.
default['heartbeatd']['nodes'] = {}     # uname -n => address; the first is the preferred node
default['heartbeatd']['vip'] = nil      # the virtual IP: 192.0.2.10/24 or 192.0.2.10/24/eth0
default['heartbeatd']['services'] = []  # the units or resource scripts of its group, in start order
default['heartbeatd']['groups'] = []    # additional lines for haresources: serv-b 192.0.2.20/24 nginx
default['heartbeatd']['drbd'] = nil     # the disk of the existing DRBD resource r0, and its mount point: /dev/sdb:/srv/data
default['heartbeatd']['fence'] = []     # serv-a=fence_ipmilan:ip=203.0.113.11,username=admin,password=secret
default['heartbeatd']['witness'] = nil

# The heartbeat links, as lines of ha.cf. Use two if you can: bcast eth0 eth1.
# On a network without broadcast, give one line for each node: ucast eth0 192.0.2.11, ucast eth0 192.0.2.12.
default['heartbeatd']['links'] = ["bcast #{node['network']['default_interface']}"]

# Additional lines for ha.cf and haext.cf: deadtime 5, auto_failback on, monitor apache2 interval=10s http://127.0.0.1/
default['heartbeatd']['settings'] = []
