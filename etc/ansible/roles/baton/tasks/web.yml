---
- name: Write the options of baton-web
  ansible.builtin.template:
    src: web.yaml.j2
    dest: /etc/baton/web.yaml
    owner: root
    group: root
    mode: "0644"
  register: baton_web_options
  when: baton_web | bool

- name: Start or stop baton-web
  ansible.builtin.systemd:
    name: baton-web
    enabled: "{{ baton_web }}"
    state: "{{ ('restarted' if baton_web_is_outdated else 'started') if baton_web | bool else 'stopped' }}"
  vars:
    baton_web_is_outdated: "{{ baton_web_options.changed or baton_package_changes | bool }}"
  when: not ansible_check_mode or baton_installed.stdout is match('installed ')

# systemd counts it as started before it has read its options.
- name: Wait until baton-web listens
  ansible.builtin.wait_for:
    host: "{{ baton_web_listen.rsplit(':', 1)[0].strip('[]') }}"
    port: "{{ baton_web_listen.rsplit(':', 1)[1] }}"
    timeout: 10
    msg: baton-web does not listen on {{ baton_web_listen }}; `journalctl -u baton-web` says why
  vars:
    baton_web_listen: "{{ baton_web_configuration.listen | default('127.0.0.1:7113') }}"
  when:
    - baton_web | bool
    - not ansible_check_mode
