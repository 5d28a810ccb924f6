# The options for hb init, built from the role's variables.
heartbeatd_nodes: |
  {% for host in groups[heartbeatd_group] %}
  --node={{ hostvars[host].heartbeatd_name | default(host) }}={{ hostvars[host].heartbeatd_address | default(hostvars[host].ansible_host) | default(host) }}
  {% endfor %}

heartbeatd_answers: "{{ heartbeatd_nodes.splitlines()
  + (heartbeatd_services | map('regex_replace', '^', '--service=') | list)
  + (heartbeatd_fence | map('regex_replace', '^', '--fence=') | list)
  + (heartbeatd_groups | map('regex_replace', '^', '--group=') | list)
  + ((heartbeatd_links + heartbeatd_settings) | map('regex_replace', '^', '--set=') | list)
  + ((heartbeatd_vip | length > 0) | ternary(['--vip=' ~ heartbeatd_vip], []))
  + ((heartbeatd_drbd | length > 0) | ternary(['--drbd=' ~ heartbeatd_drbd], []))
  + ((heartbeatd_witness | length > 0) | ternary(['--witness=' ~ heartbeatd_witness], [])) }}"
