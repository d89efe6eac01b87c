---
# The package would restart the service at once, on all hosts at the same time. `policy_rc_d` forbids it to.
- name: Install the package from a repository
  ansible.builtin.apt:
    name: "{{ baton_package }}"
    update_cache: true
    allow_downgrade: true
    policy_rc_d: 101
  register: baton_from_repository
  # In check mode, neither the repository nor what Ansible needs to read it may be there yet.
  failed_when: baton_from_repository is failed and not ansible_check_mode
  when: not baton_package.endswith('.deb')

- name: Install the package from a file
  when:
    - baton_package.endswith('.deb')
    - baton_installed.stdout != 'installed ' ~ baton_package | basename | regex_replace('^[^_]*_([^_]*)_.*$', '\\1')
  block:
    - name: Copy the package
      ansible.builtin.copy:
        src: "{{ baton_package }}"
        dest: /var/cache/apt/archives/
        owner: root
        group: root
        mode: "0644"
      register: baton_copied
      # Check mode installs nothing, so this task must report the upgrade, even if an earlier run has left the file there.
      changed_when: baton_copied is changed or ansible_check_mode and baton_package | basename is match('[^_]+_[^_]+_')

    - name: Install the copied package
      ansible.builtin.apt:
        deb: /var/cache/apt/archives/{{ baton_package | basename }}
        allow_downgrade: true
        policy_rc_d: 101
      register: baton_from_file
      when: not ansible_check_mode
