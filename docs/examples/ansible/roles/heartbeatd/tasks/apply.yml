# hb init writes the files of the last variables to old, and those of the present ones to new. hb apply takes the difference.
- name: Make a directory for the files
  ansible.builtin.tempfile:
    state: directory
    prefix: heartbeatd.
  register: heartbeatd_dir
  changed_when: false
  check_mode: false

- name: Write and apply the files
  vars:
    # Without a record, the groups of a cluster that the verbs have built stay as they are. Any other gets the whole files.
    heartbeatd_whole: "{{ not (heartbeatd_last or heartbeatd_nodes.initialized or heartbeatd_added) }}"
    heartbeatd_versions:
      old:
        answers: "{{ heartbeatd_last.answers | default(heartbeatd_bare + heartbeatd_first) }}"
        haext: "{{ heartbeatd_last.haext | default([]) }}"
      new:
        answers: "{{ heartbeatd_answers + (['--witness=' ~ heartbeatd_witness] if heartbeatd_whole and heartbeatd_witness else []) }}"
        haext: "{{ heartbeatd_haext }}"
        authkeys: "{{ heartbeatd_authkeys | trim }}"
  block:
    - name: Copy the files of the services
      ansible.builtin.copy:
        src: "{{ heartbeatd_files }}/"
        dest: "{{ heartbeatd_dir.path }}/new/"
        mode: preserve
        directory_mode: "0755"
      when: heartbeatd_files | length > 0
      changed_when: false
      check_mode: false
      diff: false

    - name: Write the files of the cluster
      ansible.builtin.command:
        argv: [sh, -e]
        stdin: |
          {% for name, version in heartbeatd_versions.items() %}
          mkdir -p {{ name }}
          hb init -y -d {{ name }} {{ version.answers | map('quote') | join(' ') }} </dev/null
          rm -rf {{ name }}/authkeys {{ name }}/drbd*
          {% for line in version.haext %}
          printf '%s\n' {{ line | quote }} >>{{ name }}/haext.cf
          {% endfor %}
          {% if version.authkeys | default('') %}
          printf '%s\n' {{ version.authkeys | quote }} >{{ name }}/authkeys
          {% endif %}
          {% endfor %}
        chdir: "{{ heartbeatd_dir.path }}"
      register: heartbeatd_written
      no_log: true # Any variable may have a password. The next task shows the error.
      failed_when: false
      changed_when: false
      check_mode: false

    - name: Stop if a variable is wrong
      ansible.builtin.fail:
        msg: "{{ heartbeatd_written.stderr | default('hb init could not be run', true) }}"
      when: heartbeatd_written.rc | default(1) != 0

    - name: hb apply
      hb:
        argv: "{{ ['apply', heartbeatd_dir.path ~ '/new'] + ([] if heartbeatd_whole else ['--base=' ~ heartbeatd_dir.path ~ '/old']) }}"
        early: "{{ heartbeatd_early or heartbeatd_joined is changed or heartbeatd_additions is changed }}"
      register: heartbeatd_applied

  always:
    - name: Remove the directory
      ansible.builtin.file:
        path: "{{ heartbeatd_dir.path }}"
        state: absent
      changed_when: false
      check_mode: false
      diff: false

- name: Keep a service that hb apply has added from starting at boot
  ansible.builtin.shell: for unit in $(hb ra managed); do [ "$(systemctl is-enabled "$unit")" != enabled ] || systemctl disable "$unit"; done
  delegate_to: "{{ item }}"
  loop: "{{ heartbeatd_hosts }}"
  changed_when: false
  when: heartbeatd_applied is changed

- name: Record the variables
  ansible.builtin.copy:
    content: "{{ {'answers': heartbeatd_answers, 'haext': heartbeatd_haext, 'witness': heartbeatd_witness} | to_json }}"
    dest: "{{ heartbeatd_record }}"
    mode: "0600"
  delegate_to: "{{ item }}"
  loop: "{{ heartbeatd_hosts }}"
  no_log: true
