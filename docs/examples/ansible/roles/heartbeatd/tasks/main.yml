- name: Require one node at a time
  ansible.builtin.assert:
    that: ansible_play_batch | length == 1
    fail_msg: "add serial: 1 to the play; otherwise both nodes could be down at the same time"
    quiet: true

- name: Install
  ansible.builtin.include_tasks: install.yml
  when: heartbeatd_package | length > 0

- name: Check whether heartbeatd is installed
  ansible.builtin.stat:
    path: /usr/sbin/hb_init
  register: heartbeatd_there

- name: Configure
  ansible.builtin.include_tasks: configure.yml
  when: heartbeatd_there.stat.exists or not ansible_check_mode # in check mode, a new machine has no hb init to run

- name: Run
  ansible.builtin.include_tasks: run.yml
  when: heartbeatd_there.stat.exists or not ansible_check_mode
