---
baton:
  hosts:
    alpha:
      ansible_host: 192.0.2.11
    beta:
      ansible_host: 192.0.2.12
  vars:
    baton_package: baton_0.6.0_amd64.deb
    # What /etc/baton/baton.yaml says. The role adds the nodes and the key file.
    baton_configuration:
      cluster: web
      groups:
        web:
          virtual-addresses: [192.0.2.10/24 on eth0]
          priority: {alpha: 200, beta: 100}
          probes:
            nginx: {tcp: "127.0.0.1:80"}
