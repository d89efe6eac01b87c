listen: 127.0.0.1:7200
tls: { certificate: /etc/baton/tls.crt, key: /etc/baton/tls.key }
token-file: password
host-names: [baton.example.org]
