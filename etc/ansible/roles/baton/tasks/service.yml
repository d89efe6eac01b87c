---
# A master that has loaded a new VIP may restart only when its standby has that VIP too. The next task reports a refusal.
# A handler would run after that restart.
- name: Reload all hosts before an upgrade restarts the first  # noqa: no-handler
  ansible.builtin.command: baton reload
  register: baton_reload
  changed_when: baton_reload.rc == 0
  failed_when: false
  throttle: 1
  when:
    - baton_package_changes | bool
    - baton_written is changed
    - baton_status.rc == 0
    - not baton_is_witness

- name: Bring package, key and configuration into force, or leave the old configuration
  block:
    # One host at a time, because each one looks for a standby before it restarts. The module finds out by itself what is to
    # be done, so that the next run does what an interrupted one has left.
    - name: Bring package, key and configuration into force
      baton_service:
        witness: "{{ baton_is_witness }}"
        restart_without_standby: "{{ baton_restart_without_standby }}"
      throttle: 1
      register: baton_outcome
  rescue:
    # The next restart would load the refused one.
    - name: Put the old configuration back
      ansible.builtin.copy:
        content: "{{ baton_present.content | b64decode }}"
        dest: "{{ baton_directory }}/baton.yaml"
        owner: root
        group: root
        mode: "0644"
      when:
        - baton_outcome.refused | default(false)
        - baton_present.content is defined

    - name: Report the failure
      ansible.builtin.fail:
        msg: "{{ baton_outcome.msg }}"

# The package enables only batond.
- name: Start the witness at boot
  ansible.builtin.systemd:
    name: baton-witness
    enabled: true
  when:
    - baton_is_witness
    - not ansible_check_mode or baton_installed.stdout is match('installed ')
