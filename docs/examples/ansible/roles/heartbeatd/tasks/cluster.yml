- name: Examine the nodes
  ansible.builtin.shell: |
    command -v hb >/dev/null && echo installed
    [ -s /etc/ha.d/ha.cf ] && echo member
    [ -e /etc/ha.d/hb_init.state ] && echo initialized
    [ -e {{ heartbeatd_record }} ] && echo recorded
    hb mon -j 2>/dev/null | grep -q '"pending_restarts":' && echo upgraded
    true
  delegate_to: "{{ item }}"
  loop: "{{ heartbeatd_hosts }}"
  register: heartbeatd_found
  changed_when: false
  check_mode: false

- name: Sort the nodes
  ansible.builtin.set_fact:
    heartbeatd_nodes: "{{ heartbeatd_nodes | default({}) | combine({item: heartbeatd_found.results | selectattr('stdout_lines', 'contains', item) | map(attribute='item') | list}) }}"
  loop: [installed, member, initialized, recorded, upgraded]

- name: Set up ssh
  ansible.builtin.include_tasks: trust.yml
  when: heartbeatd_trust | bool

- name: Run the verbs
  ansible.builtin.include_tasks:
    file: verbs.yml
    apply:
      delegate_to: "{{ (heartbeatd_nodes.recorded + heartbeatd_nodes.initialized + heartbeatd_nodes.member + heartbeatd_hosts) | first }}"
  when: heartbeatd_nodes.installed == heartbeatd_hosts # A node that starts alone could fence its peer.
