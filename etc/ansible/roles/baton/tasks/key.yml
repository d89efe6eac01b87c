---
- name: Read the key that this host has
  ansible.builtin.slurp:
    src: "{{ baton_directory }}/key"
  register: baton_key_here
  failed_when: baton_key_here is failed and 'not found' not in baton_key_here.msg
  no_log: true

# During the change, each host must accept what the others sign. The first key of a file signs.
- name: Refuse a key that would part the hosts
  ansible.builtin.assert:
    that:
      - baton_new_keys | length > 0
      - baton_old_keys | length == 0 or baton_old_keys[0] in baton_new_keys
      - baton_old_keys | length == 0 or baton_new_keys[0] in baton_old_keys
    fail_msg: >-
      With baton_key the hosts would not hear each other until all have it. Replace a key in three steps, as Guide/Changes.md
      says under "Replace the key"; or, if no address depends on these hosts yet, delete the key file on all of them first.
    quiet: true
  vars:
    baton_old_keys: "{{ baton_key_here.content | default('') | b64decode | regex_findall('(?m)^ *[0-9]+ +[0-9a-fA-F]{64}') }}"
    baton_new_keys: "{{ baton_key | regex_findall('(?m)^ *[0-9]+ +[0-9a-fA-F]{64}') }}"
  when: baton_key | length > 0

- name: Write the given key
  ansible.builtin.copy:
    content: "{{ baton_key }}"
    dest: "{{ baton_directory }}/key"
    owner: root
    group: root
    mode: "0600"
  no_log: true
  when: baton_key | length > 0

- name: Give the cluster's key to a host that has none
  when:
    - baton_key | length == 0
    - baton_key_here.content is not defined
  block:
    # A host that does not answer may have it. Then this fails, because a second key would part the hosts.
    - name: Look for it on all hosts
      ansible.builtin.slurp:
        src: "{{ baton_key_files[item] }}"
      delegate_to: "{{ item }}"
      loop: "{{ baton_hosts }}"
      register: baton_keys
      failed_when: baton_keys is failed and 'not found' not in baton_keys.msg
      no_log: true

    - name: Make it if there is none
      ansible.builtin.command:
        cmd: baton keygen {{ baton_key_files[ansible_play_batch | first] }}
        creates: "{{ baton_key_files[ansible_play_batch | first] }}"
      delegate_to: "{{ ansible_play_batch | first }}"
      throttle: 1
      when: baton_keys.results | selectattr('content', 'defined') | length == 0

    - name: Read it
      ansible.builtin.slurp:
        src: "{{ baton_key_files[baton_key_host] }}"
      delegate_to: "{{ baton_key_host }}"
      vars:
        baton_key_host: >-
          {{ baton_keys.results | selectattr('content', 'defined') | map(attribute='item') | first
          | default(ansible_play_batch | first) }}
      register: baton_key_made
      no_log: true
      when: not ansible_check_mode

    - name: Write it
      ansible.builtin.copy:
        content: "{{ baton_key_made.content | b64decode }}"
        dest: "{{ baton_directory }}/key"
        owner: root
        group: root
        mode: "0600"
      no_log: true
      when: not ansible_check_mode
