---
argument_specs:
  main:
    short_description: Installs Baton, configures it, and upgrades one host after the other
    options:
      baton_state:
        type: str
        choices: [present, absent]
        default: present
      baton_package:
        type: str
        default: baton
      baton_hosts:
        type: list
        elements: str
      baton_address:
        type: str
      baton_configuration:
        type: dict
        default: {}
      baton_key:
        type: str
        default: ""
      baton_restart_without_standby:
        type: bool
        default: false
      baton_witnesses:
        type: list
        elements: str
      baton_web:
        type: bool
      baton_web_configuration:
        type: dict
        default: {}
