- name: Get the cluster status
  ansible.builtin.command: hb mon -j
  register: heartbeatd_view
  failed_when: false # heartbeat may not be running yet
  changed_when: false
  check_mode: false

# A node with a fence device powers off a peer that stays silent for initdead. So the last node that is configured starts all.
- name: Look for fence devices
  ansible.builtin.command: grep -qi '^[[:blank:]]*stonith' /etc/ha.d/ha.cf
  register: heartbeatd_fences
  failed_when: false
  changed_when: false
  check_mode: false

- name: Examine the other nodes
  ansible.builtin.shell: if heartbeatd -s >/dev/null 2>&1; then echo running; elif [ -s /etc/ha.d/ha.cf ] && [ -s /etc/ha.d/authkeys ]; then echo ready; else echo new; fi
  delegate_to: "{{ item }}"
  loop: "{{ groups[heartbeatd_group] | difference([inventory_hostname]) if heartbeatd_fences.rc == 0 and heartbeatd_view.rc != 0 else [] }}"
  register: heartbeatd_peers
  changed_when: false
  check_mode: false

- name: Choose the nodes to start
  ansible.builtin.set_fact:
    heartbeatd_start: "{{ [] if 'new' in heartbeatd_peers.results | map(attribute='stdout') | list
      else heartbeatd_peers.results | selectattr('stdout', 'eq', 'ready') | map(attribute='item') | list + [inventory_hostname] }}"

- name: Keep heartbeat from starting until the role has configured all nodes
  ansible.builtin.service:
    name: heartbeat
    enabled: false
  when: heartbeatd_start | length == 0

- name: Leave the services to heartbeat
  ansible.builtin.include_tasks:
    file: services.yml
    apply:
      delegate_to: "{{ heartbeatd_host }}"
  loop: "{{ heartbeatd_start }}"
  loop_control:
    loop_var: heartbeatd_host

- name: Start heartbeat, now and at boot
  ansible.builtin.service:
    name: heartbeat
    enabled: true
    state: started
  delegate_to: "{{ item }}"
  loop: "{{ heartbeatd_start }}"

- name: Get the installed version
  ansible.builtin.command: heartbeatd --version
  register: heartbeatd_installed
  changed_when: false
  check_mode: false

- name: Restart heartbeat if an older version is running
  ansible.builtin.include_tasks: restart.yml
  when:
    - heartbeatd_view.rc == 0
    - "'heartbeatd ' ~ (heartbeatd_view.stdout | from_json).program ~ ',' not in heartbeatd_installed.stdout"
