- name: Install the packages
  ansible.builtin.include_tasks: install.yml
  loop: "{{ ([heartbeatd_package] + ([heartbeatd_drbdd_package if heartbeatd_mirrored else '', 'restic' if heartbeatd_restic else '']
    if inventory_hostname in heartbeatd_hosts else [])) | select | list }}"
  loop_control:
    loop_var: heartbeatd_item

# A verb changes all nodes in a safe order, so one host runs these tasks, after all others have their packages.
- name: Build or change the cluster
  ansible.builtin.include_tasks: cluster.yml
  when: inventory_hostname == ansible_play_hosts_all | select('in', heartbeatd_hosts) | list | last | default('')
