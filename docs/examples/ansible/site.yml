# ansible-playbook -i inventory.yml site.yml
- name: The cluster
  hosts: heartbeat
  serial: 1 # one node at a time, so that the other nodes keep the services running
  become: true
  roles: [heartbeatd]

- name: Check the cluster
  hosts: heartbeat
  become: true
  gather_facts: false
  tasks:
    - name: Wait until all nodes are active and all groups run
      ansible.builtin.command: hb mon -s
      register: summary
      until: summary.rc == 0
      retries: 30
      delay: 3
      changed_when: false
      when: not ansible_check_mode and heartbeatd_start | length > 0
