---
baton_is_witness: "{{ inventory_hostname in baton_witnesses }}"
baton_directory: "{{ '/etc/baton/witness' if baton_is_witness else '/etc/baton' }}"
# Where each host has its key.
baton_key_files: >-
  {{ dict(baton_hosts | product(['/etc/baton/key']) | list + baton_witnesses | product(['/etc/baton/witness/key']) | list) }}
# Whether this run installs another package. In check mode, the task that copies the file answers for it.
baton_package_changes: "{{ baton_from_repository is changed or (baton_copied if ansible_check_mode else baton_from_file) is changed }}"
