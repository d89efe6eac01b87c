---
- name: Ask which version is installed
  ansible.builtin.command: dpkg-query --show --showformat='${db:Status-Status} ${Version}' baton
  register: baton_installed
  changed_when: false
  failed_when: false
  check_mode: false

- name: Remove the package
  ansible.builtin.apt:
    name: baton
    state: absent
  when:
    - baton_state == 'absent'
    - baton_installed.stdout is match('installed ')

- name: Install, configure and run Baton
  when: baton_state == 'present'
  block:
    - name: Install the package
      ansible.builtin.include_tasks: package.yml

    - name: Install the key
      ansible.builtin.include_tasks: key.yml

    - name: Install the configuration
      ansible.builtin.include_tasks: configuration.yml

    - name: Run the daemon
      ansible.builtin.include_tasks: service.yml

    - name: Run the status page
      ansible.builtin.include_tasks: web.yml
      when: baton_web is defined
