---
# What each variable means is in README.md.
baton_state: present
baton_package: baton
baton_hosts: "{{ groups['baton'] }}"
baton_configuration: {}
baton_key: ""
baton_restart_without_standby: false
baton_witnesses: "{{ groups['baton_witnesses'] | default([]) }}"
baton_web_configuration: {}
