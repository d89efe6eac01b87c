# The keys for clouds, and the token for actions.

cluster: cloud
key-file: /etc/baton/key
control: { action-token-file: /etc/baton/action-token }

nodes:
  alpha: { address: 192.0.2.11 }
  beta: { address: 192.0.2.12 }

groups:
  moved:
    priority: { alpha: 200, beta: 100 }
    provider:
      command: [/bin/true, cloud]
      addresses: [203.0.113.10]
      timeout: 20s
      interval: 40s
      check-interval: 10m
      user: nobody
  balanced:
    priority: { alpha: 100, beta: 200 }
    health-port: 62500
