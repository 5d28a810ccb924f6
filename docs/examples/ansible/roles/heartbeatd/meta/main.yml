galaxy_info:
  role_name: heartbeatd
  author: heartbeatd
  description: A failover cluster with heartbeatd
  license: Apache-2.0
  min_ansible_version: "2.14"
dependencies: []
