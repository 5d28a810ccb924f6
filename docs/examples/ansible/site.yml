# ansible-playbook -i inventory.yml site.yml
- name: The cluster
  hosts: heartbeat:witnesses # A host that is no node only gets the package.
  become: true
  roles: [heartbeatd]
