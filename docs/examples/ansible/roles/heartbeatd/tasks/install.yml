- name: Install the package by its name
  ansible.builtin.package:
    name: "{{ heartbeatd_item }}"
  register: heartbeatd_by_name
  when: heartbeatd_item is not search('\.(deb|rpm)$')

- name: Install the package from a file
  when: heartbeatd_item is search('\.(deb|rpm)$')
  vars:
    heartbeatd_file: /var/cache/heartbeatd/{{ heartbeatd_item | basename }}
  block:
    - name: Create the directory for the package
      ansible.builtin.file:
        path: /var/cache/heartbeatd
        state: directory
        mode: "0755"

    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ heartbeatd_item }}"
        dest: "{{ heartbeatd_file }}"
        mode: "0644"
      register: heartbeatd_copy

    - name: Install the .deb
      ansible.builtin.apt:
        deb: "{{ heartbeatd_file }}"
      when: heartbeatd_item is search('\.deb$') and not (ansible_check_mode and heartbeatd_copy is changed)

    - name: Install the .rpm
      ansible.builtin.dnf:
        name: "{{ heartbeatd_file }}"
        disable_gpg_check: true
      when: heartbeatd_item is search('\.rpm$') and not (ansible_check_mode and heartbeatd_copy is changed)

- name: Note what check mode has left out
  ansible.builtin.set_fact:
    heartbeatd_uninstalled: true
  when: ansible_check_mode and (heartbeatd_by_name is changed or heartbeatd_copy is changed)
