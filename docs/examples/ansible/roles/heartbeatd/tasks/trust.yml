- name: Give root an ssh key
  ansible.builtin.command:
    argv: [ssh-keygen, -q, -t, ed25519, -N, "", -f, /root/.ssh/id_ed25519]
    creates: /root/.ssh/id_ed25519
  delegate_to: "{{ item }}"
  loop: "{{ heartbeatd_hosts }}"

- name: Read the public keys
  ansible.builtin.shell: |
    cut -d ' ' -f 1,2 /etc/ssh/ssh_host_ed25519_key.pub || exit
    cut -d ' ' -f 1,2 /root/.ssh/id_ed25519.pub || echo new-key
    { echo {{ hostvars[item].heartbeatd_address | default(hostvars[item].ansible_host) | default(item) | quote }}
      ip -4 route show proto kernel; ip -6 route show proto kernel; } | cut -d ' ' -f 1 | sort -u | paste -sd ,
  delegate_to: "{{ item }}"
  loop: "{{ heartbeatd_hosts + ([heartbeatd_witness] if heartbeatd_witness in groups.all else []) }}"
  register: heartbeatd_keys
  changed_when: false
  check_mode: false

- name: Let each node log in to the other hosts
  vars:
    heartbeatd_public: "{{ dict(heartbeatd_keys.results | map(attribute='item') | zip(heartbeatd_keys.results | map(attribute='stdout_lines'))) }}"
    heartbeatd_pairs: "{{ heartbeatd_public | list | permutations(2) | selectattr(0, 'in', heartbeatd_hosts) | map('list') | list }}"
  block:
    - name: Authorize the key for the networks of its node
      ansible.builtin.lineinfile:
        path: /root/.ssh/authorized_keys
        search_string: " heartbeatd role: {{ item.0 }}."
        line: 'from="{{ heartbeatd_public[item.0][2] }}" {{ heartbeatd_public[item.0][1] }} heartbeatd role: {{ item.0 }}.'
        create: true
        mode: "0600"
      delegate_to: "{{ item.1 }}"
      loop: "{{ heartbeatd_pairs }}"
      register: heartbeatd_authorized

    - name: Accept the host key
      ansible.builtin.lineinfile:
        path: /root/.ssh/known_hosts
        search_string: " heartbeatd role: {{ item.1 }}."
        line: "{{ hostvars[item.1].heartbeatd_name | default(item.1) }},{{ hostvars[item.1].heartbeatd_address | default(hostvars[item.1].ansible_host) | default(item.1) }}
          {{ heartbeatd_public[item.1][0] }} heartbeatd role: {{ item.1 }}."
        create: true
        mode: "0600"
      delegate_to: "{{ item.0 }}"
      loop: "{{ heartbeatd_pairs }}"
