# After an upgrade, the old version keeps running. A restart causes a switchover, so the other nodes must be ready to run the services.
- name: Wait until the other nodes can take over
  ansible.builtin.command: hb mon -j
  register: heartbeatd_view
  until:
    - heartbeatd_view.rc == 0
    - (heartbeatd_view.stdout | from_json).stable
    - (heartbeatd_view.stdout | from_json).nodes | selectattr('type', 'eq', 'normal') | rejectattr('status', 'eq', 'active') | list | length == 0
    - (heartbeatd_view.stdout | from_json).mirrors | default([], true) | rejectattr('peer_disk', 'eq', 'UpToDate') | list | length == 0
  retries: 30
  delay: 3
  changed_when: false
  when: not ansible_check_mode

- name: Switch the services over to the peer
  ansible.builtin.command: hb standby -y
  changed_when: true
  when: not ansible_check_mode and (heartbeatd_view.stdout | from_json).holds != 'none'

- name: Wait until this node runs no group
  ansible.builtin.command: cl_status rscstatus
  register: heartbeatd_holds
  until: heartbeatd_holds.stdout == 'none'
  retries: 200
  delay: 3
  changed_when: false
  when: not ansible_check_mode

- name: Restart heartbeat
  ansible.builtin.service:
    name: heartbeat
    state: restarted

- name: Wait until this node can take over
  ansible.builtin.command: hb mon -j
  register: heartbeatd_view
  until:
    - heartbeatd_view.rc == 0
    - (heartbeatd_view.stdout | from_json).status == 'active'
    - (heartbeatd_view.stdout | from_json).stable
  retries: 100
  delay: 3
  changed_when: false
  when: not ansible_check_mode
