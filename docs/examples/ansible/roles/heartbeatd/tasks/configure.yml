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
    # hb check prefers a drbd.conf in or beside the directory to the node's own, so the directory must not be directly in /tmp.
    heartbeatd_dir: "{{ heartbeatd_new.path }}/new"
    heartbeatd_files: [ha.cf, haresources, haext.cf]
  block:
    - name: Write the new files
      ansible.builtin.command:
        argv: "{{ ['hb', 'init', '-y', '-d', heartbeatd_dir] + heartbeatd_answers }}"
      register: heartbeatd_init
      no_log: true # any variable may contain a password
      failed_when: false # the next task shows the error without the command line
      changed_when: false
      check_mode: false

    - name: Stop if hb init has failed
      ansible.builtin.fail:
        msg: "{{ heartbeatd_init.stderr | default('hb init could not be run', true) }}"
      when: heartbeatd_init.rc | default(1) != 0

    - name: Remove the generated drbd.conf, so that the node's own is checked
      ansible.builtin.file:
        path: "{{ heartbeatd_dir }}/drbd.conf"
        state: absent
      changed_when: false
      check_mode: false

    - name: Check the new files
      ansible.builtin.command:
        argv: [hb, check, -C, "{{ heartbeatd_dir }}"]
      register: heartbeatd_check
      failed_when: heartbeatd_check.rc > 1 # 1: there are warnings
      changed_when: false
      check_mode: false

    - name: Show the warnings of hb check
      ansible.builtin.debug:
        var: heartbeatd_check.stdout_lines
      when: heartbeatd_check.rc == 1

    - name: Find the files that differ
      ansible.builtin.copy:
        remote_src: true
        src: "{{ heartbeatd_dir }}/{{ item }}"
        dest: /etc/ha.d/{{ item }}
        mode: preserve
      loop: "{{ heartbeatd_files }}"
      register: heartbeatd_compared
      check_mode: true
      diff: false

    # The copy module would give the old file's mode to its backup, and for a moment to the new contents.
    - name: Restrict these files to root and back them up
      ansible.builtin.shell:
        chdir: /etc/ha.d
        cmd: |
          set -e
          umask 077
          touch {{ item }}
          chmod 600 {{ item }}
          if [ -s {{ item }} ]; then
            cp {{ item }} {{ item }}.$(date +%F@%T)~
            chmod 600 {{ item }}.*~
          fi
      loop: "{{ heartbeatd_compared.results | select('changed') | map(attribute='item') | list }}"
      changed_when: true
      when: not ansible_check_mode

    - name: Install the files that differ
      ansible.builtin.copy:
        remote_src: true
        src: "{{ heartbeatd_dir }}/{{ item }}"
        dest: /etc/ha.d/{{ item }}
        owner: root
        mode: preserve # hb init gives mode 600 to a file that contains a secret
      loop: "{{ heartbeatd_files }}"
      diff: false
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
