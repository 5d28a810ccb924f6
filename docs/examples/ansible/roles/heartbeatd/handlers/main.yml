# A reload keeps the services running. If a file has an error, heartbeat keeps the old configuration.
- name: Reload heartbeat
  ansible.builtin.service:
    name: heartbeat
    state: reloaded
