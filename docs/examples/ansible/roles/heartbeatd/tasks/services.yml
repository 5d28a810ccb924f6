- name: List the services in haresources
  ansible.builtin.command: hb ra managed
  register: heartbeatd_managed
  failed_when: false # in check mode, haresources may not exist yet
  changed_when: false
  check_mode: false

- name: List the services of this machine
  ansible.builtin.service_facts:

- name: Disable the services that heartbeat manages
  ansible.builtin.service:
    name: "{{ item }}"
    enabled: false
    state: "{{ (heartbeatd_view.rc == 0) | ternary(omit, 'stopped') }}"
  loop: "{{ heartbeatd_managed.stdout_lines | select('in', ansible_facts.services | map('regex_replace', '\\.service$', '') | list) | list }}"
