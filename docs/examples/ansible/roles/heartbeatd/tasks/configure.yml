# hb init writes the files to a temporary directory, even in check mode. Only the files that differ are then installed.
- name: Make a directory for the new files
  ansible.builtin.tempfile:
    state: directory
    prefix: heartbeatd.
  register: heartbeatd_new
  changed_when: false
  check_mode: false

- name: Write and compare
  vars:
    heartbeatd_has_passwords: "{{ heartbeatd_fence | length > 0 }}"
  block:
    - name: Write the new files
      ansible.builtin.command:
        argv: "{{ ['hb', 'init', '-y', '-d', heartbeatd_new.path] + heartbeatd_answers }}"
      no_log: "{{ heartbeatd_has_passwords }}"
      changed_when: false
      check_mode: false

    - name: Check the new files
      ansible.builtin.command:
        argv: [hb, check, -C, "{{ heartbeatd_new.path }}"]
      register: heartbeatd_check
      failed_when: heartbeatd_check.rc > 1 # 1: there are warnings
      changed_when: false
      check_mode: false

    - name: Install the files that differ
      ansible.builtin.copy:
        remote_src: true
        src: "{{ heartbeatd_new.path }}/{{ item }}"
        dest: /etc/ha.d/{{ item }}
        mode: "{{ '0600' if item == 'ha.cf' and heartbeatd_has_passwords else '0644' }}"
        backup: true
      loop: [ha.cf, haresources, haext.cf]
      no_log: "{{ heartbeatd_has_passwords }}"
      notify: Reload heartbeat

  always:
    - name: Remove the directory
      ansible.builtin.file:
        path: "{{ heartbeatd_new.path }}"
        state: absent
      changed_when: false
      check_mode: false

- name: Write authkeys from the vault
  ansible.builtin.copy:
    content: "{{ heartbeatd_authkeys | trim }}\n"
    dest: /etc/ha.d/authkeys
    mode: "0600"
  no_log: true
  notify: Reload heartbeat
  when: heartbeatd_authkeys | length > 0

- name: Check whether authkeys exists
  ansible.builtin.stat:
    path: /etc/ha.d/authkeys
  register: heartbeatd_secret
  when: heartbeatd_authkeys | length == 0

- name: Copy or create authkeys
  ansible.builtin.include_tasks: secret.yml
  when: heartbeatd_authkeys | length == 0 and not heartbeatd_secret.stat.exists
