- name: Read the variables of the last run
  ansible.builtin.slurp:
    src: "{{ heartbeatd_record }}"
  register: heartbeatd_stored
  when: heartbeatd_nodes.recorded | length > 0
  no_log: true

- name: Decode them
  ansible.builtin.set_fact:
    heartbeatd_last: "{{ heartbeatd_stored.content | b64decode | from_json if heartbeatd_nodes.recorded else {} }}"
    heartbeatd_early: "{{ heartbeatd_authorized | default({}) is changed or ansible_play_hosts_all | map('extract', hostvars) | selectattr('heartbeatd_uninstalled', 'defined') | list | length > 0 }}"
  no_log: true

- name: Create the cluster
  when: heartbeatd_nodes.member | length == 0 or heartbeatd_last.creating | default(false)
  block:
    - name: Note that a later run must finish this
      ansible.builtin.copy:
        content: '{"creating": true}'
        dest: "{{ heartbeatd_record }}"
        mode: "0600"

    - name: Write authkeys from the vault
      ansible.builtin.copy:
        content: "{{ heartbeatd_authkeys | trim }}\n"
        dest: /etc/ha.d/authkeys
        mode: "0600"
      no_log: true
      when: heartbeatd_authkeys | length > 0

    - name: hb init
      hb:
        argv: "{{ ['init', '--apply'] + heartbeatd_creation }}"
        early: "{{ heartbeatd_early }}"
      register: heartbeatd_created

    - name: Note what the cluster has now
      ansible.builtin.copy:
        content: "{{ {'answers': heartbeatd_creation} | to_json }}"
        dest: "{{ heartbeatd_record }}"
        mode: "0600"
      no_log: true

    - name: Continue from there
      ansible.builtin.set_fact:
        heartbeatd_last: { answers: "{{ heartbeatd_creation }}" }
        heartbeatd_early: true
        heartbeatd_nodes: "{{ heartbeatd_nodes | combine({'member': heartbeatd_hosts}) }}"
      no_log: true

- name: hb node add
  hb:
    argv: "{{ ['node', 'add', hostvars[item].heartbeatd_name | default(item)] }}"
    early: "{{ heartbeatd_early }}"
  loop: "{{ heartbeatd_hosts | reject('in', heartbeatd_nodes.member) | list }}"
  register: heartbeatd_joined

- name: hb rolling restarts the daemons that were upgraded
  hb:
    argv: [rolling]
    early: "{{ heartbeatd_early }}"
  when: heartbeatd_nodes.upgraded | length > 0

- name: hb witness
  hb:
    argv: "{{ ['witness'] + (heartbeatd_witness.split() or ['--remove']) }}"
    early: "{{ heartbeatd_early or heartbeatd_joined is changed }}"
  when: heartbeatd_witness != heartbeatd_last.witness | default('')

- name: hb add
  hb:
    argv: "{{ ['add', '--name=' ~ item.name] + item.services | default([]) + item.options | default([])
      + (['--vip=' ~ item.vip] if item.vip is defined else [])
      + (['--disk=' ~ item.disk] if item.disk is defined else [])
      + (['--size=' ~ item.size] if item.size is defined else [])
      + (heartbeatd_replication_options.splitlines() if item in heartbeatd_mirrored else []) }}"
    early: "{{ heartbeatd_early or heartbeatd_joined is changed }}"
  loop: "{{ heartbeatd_added }}"
  loop_control:
    label: "{{ item.name }}"
  register: heartbeatd_additions

- name: Apply the other variables
  ansible.builtin.import_tasks: apply.yml

- name: hb backup
  hb:
    argv: [backup, "--restic={{ heartbeatd_restic }}", "--every={{ heartbeatd_backup_every }}"]
    early: "{{ heartbeatd_early or heartbeatd_joined is changed or heartbeatd_additions is changed }}"
  when: heartbeatd_restic | length > 0
