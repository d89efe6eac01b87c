---
# Also in check mode, where the last task would not do it. But an old version may not know what a new one does.
- name: Check the configuration
  ansible.builtin.shell:
    cmd: file=$(mktemp) && trap 'rm "$file"' EXIT && cat >"$file" && baton check --without-key "$file"
    stdin: "{{ lookup('ansible.builtin.template', 'baton.yaml.j2') }}"
  register: baton_checked
  changed_when: false
  failed_when: false
  check_mode: false
  # Ansible would write the standard input, with any password in it, to the host's log.
  no_log: true
  when: >-
    not ansible_check_mode
    or baton_installed.stdout is match('installed ') and not baton_package_changes | bool

- name: Refuse an invalid configuration
  ansible.builtin.fail:
    msg: "{{ baton_checked.stderr | default('baton check has failed') }}"
  when: baton_checked.rc | default(0) != 0

- name: Ask which hosts run
  ansible.builtin.command: baton status --json --runtime-directory {{ baton_is_witness | ternary('/run/baton-witness', '/run/baton') }}
  register: baton_status
  changed_when: false
  failed_when: false
  check_mode: false

- name: Read the present configuration
  ansible.builtin.slurp:
    src: "{{ baton_directory }}/baton.yaml"
  register: baton_present
  failed_when: baton_present is failed and 'not found' not in baton_present.msg
  when: baton_status.rc == 0

# They would all serve the same addresses.
- name: Refuse a change after which running hosts would not hear each other
  ansible.builtin.assert:
    that: baton_links_now == baton_links_then
    fail_msg: >-
      This changes the cluster's name, its port, or the nodes or addresses of hosts that run. They would not hear each other
      until all have it, and serve the same addresses. Stop them first, then run the playbook again:
      ansible baton --become -m ansible.builtin.service -a "name=batond state=stopped"
    quiet: true
  vars:
    baton_nodes: "{{ (baton_status.stdout | from_json).nodes }}"
    baton_alive: "{{ baton_nodes | selectattr('state', 'equalto', 'alive') | map(attribute='name') | list }}"
    baton_now: "{{ baton_present.content | b64decode | from_yaml }}"
    baton_then: "{{ lookup('ansible.builtin.template', 'baton.yaml.j2') | from_yaml }}"
    baton_links_now: "{{ lookup('ansible.builtin.template', 'links.j2', template_vars={'baton_from': baton_now}) }}"
    baton_links_then: "{{ lookup('ansible.builtin.template', 'links.j2', template_vars={'baton_from': baton_then}) }}"
  when:
    - baton_present.content is defined
    - baton_alive | length > 1

- name: Read the mode of the present configuration
  ansible.builtin.stat:
    path: "{{ baton_directory }}/baton.yaml"
    follow: true
  register: baton_present_file

- name: Write the configuration
  ansible.builtin.template:
    src: baton.yaml.j2
    dest: "{{ baton_directory }}/baton.yaml"
    owner: root
    group: root
    # It may hold passwords, so only the operator widens who reads it. Write access stays with root alone.
    mode: "06{{ '4' if baton_present_file.stat.rgrp | default(false) else '0' }}{{ '4' if baton_present_file.stat.roth | default(false) else '0' }}"
    # Ansible puts the new file into its user's home, where others than root could change it. That is about the place alone.
    validate: baton check --without-key %s
  register: baton_written
