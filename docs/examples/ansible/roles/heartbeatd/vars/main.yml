heartbeatd_hosts: "{{ groups[heartbeatd_group] }}"
heartbeatd_mirrored: "{{ heartbeatd_added | selectattr('disk', 'defined') | list + heartbeatd_added | selectattr('size', 'defined') | list }}"

# Each node has the variables of the last run here, so that the next run can tell what has changed.
heartbeatd_record: /var/lib/heartbeat/ansible.json

heartbeatd_node_options: |
  {% for host in heartbeatd_hosts %}
  --node={{ hostvars[host].heartbeatd_name | default(host) }}={{ hostvars[host].heartbeatd_address | default(hostvars[host].ansible_host) | default(host) }}
  {% endfor %}

heartbeatd_replication_options: |
  {% for host in heartbeatd_hosts if hostvars[host].heartbeatd_replication is defined %}
  --replication={{ hostvars[host].heartbeatd_name | default(host) }}={{ hostvars[host].heartbeatd_replication }}
  {% endfor %}

# These are the options of hb init: for the nodes, for the first groups, and all together.
heartbeatd_bare: "{{ heartbeatd_node_options.splitlines()
  + (heartbeatd_fence | map('regex_replace', '^', '--fence=') | list)
  + (heartbeatd_links | map('regex_replace', '^', '--set=') | list) }}"
heartbeatd_first: "{{ ((heartbeatd_services | map('regex_replace', '^', '--service=') | list)
  + (heartbeatd_groups | map('regex_replace', '^', '--group=') | list)
  + (['--vip=' ~ heartbeatd_vip] if heartbeatd_vip else [])
  + (['--drbd=' ~ heartbeatd_drbd] if heartbeatd_drbd else [])) or ['--vip=none'] }}"
heartbeatd_answers: "{{ heartbeatd_bare + heartbeatd_first + (heartbeatd_settings | map('regex_replace', '^', '--set=') | list) }}"

# hb init --apply would erase the disk of an existing mirror, so that group comes with hb apply.
heartbeatd_creation: "{{ heartbeatd_bare + ['--vip=none'] if heartbeatd_drbd else heartbeatd_answers }}"
