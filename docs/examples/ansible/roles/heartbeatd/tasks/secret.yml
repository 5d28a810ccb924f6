# Any node may lack the secret. That includes the first node, if its machine was replaced.
- name: Read authkeys on the other nodes
  ansible.builtin.slurp:
    src: /etc/ha.d/authkeys
  delegate_to: "{{ item }}"
  loop: "{{ groups[heartbeatd_group] | difference([inventory_hostname]) }}"
  register: heartbeatd_others
  failed_when: false # The peer may have no authkeys yet. An unreachable peer is still an error, because it may have a different secret.
  no_log: true

- name: Copy authkeys from a node that has it
  ansible.builtin.copy:
    content: "{{ (heartbeatd_others.results | selectattr('content', 'defined') | first).content | b64decode }}"
    dest: /etc/ha.d/authkeys
    mode: "0600"
  no_log: true
  notify: Reload heartbeat
  when: heartbeatd_others.results | selectattr('content', 'defined') | list | length > 0

- name: Create authkeys if no node has it
  ansible.builtin.command:
    cmd: hb_keygen -o /etc/ha.d/authkeys
    creates: /etc/ha.d/authkeys
