- name: Get the cluster status
  ansible.builtin.command: hb_mon -j
  register: heartbeatd_view
  failed_when: false # heartbeat may not be running yet
  changed_when: false
  check_mode: false

- name: List the services in haresources
  ansible.builtin.command: hb_ra managed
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

- name: Start heartbeat, now and at boot
  ansible.builtin.service:
    name: heartbeat
    enabled: true
    state: started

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
