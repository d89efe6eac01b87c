"""Virtual services with many real servers. The daemon answers for them also on a kernel without IPVS."""

import web_cases
from file_cases import many_servers
from lab import Lab, wait_for
from measuring import Case, Figures, Setup, command, cost


def servers(lab: Lab) -> list[str]:
    return [server for servers in lab.cluster.groups[0].services.values() for server in servers]


def any_server(lab: Lab) -> tuple[str, str]:
    service, addresses = lab.cluster.dice.choice(list(lab.cluster.groups[0].services.items()))
    return service, lab.cluster.dice.choice(addresses)


def services_by_web(lab: Lab) -> Figures:
    path = "/api/v1/services"
    wait_for("a report of the services", lambda: web_cases.answers(path))
    return cost(lab, lambda: web_cases.fetch(path, servers(lab)), runs=1)


def drain(lab: Lab) -> Figures:
    service, server = any_server(lab)
    return command(lab, f"baton drain {service} {server}", [server], runs=1)


def drain_by_web(lab: Lab) -> Figures:
    service, server = any_server(lab)
    path = f"/api/v1/actions/drain?service={service}&server={server}&on=true"
    return cost(lab, lambda: web_cases.fetch(path, [server], "POST"), runs=1)


CASES: list[Case] = [
    Case("services", lambda lab: command(lab, "baton services", servers(lab))),
    Case("web, GET /api/v1/services", web_cases.serving(services_by_web)),
    Case("drain", drain),
    Case("web, drain", web_cases.serving(drain_by_web)),
]
SETUPS: list[Setup] = [Setup("real servers", 100, many_servers, CASES, Lab.settle)]
