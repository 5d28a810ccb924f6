# A reload keeps the services running. If a file has an error, heartbeat keeps the old configuration.
- name: Reload heartbeat
  ansible.builtin.service:
    name: heartbeat
    state: reloaded
  when: heartbeatd_view.rc | default(1) == 0 # Ansible would start a service that is not running.
