"""Tells schemathesis the rule of openapi.json that only its prose states, since a schema covers a single parameter."""

import schemathesis
from schemathesis.core.failures import Failure
from schemathesis.openapi.checks import RejectedPositiveData


@schemathesis.hook
def filter_failure(
    context: schemathesis.HookContext, failure: Failure, case: schemathesis.Case, response: schemathesis.Response
) -> bool:
    """A duration needs `on=true`, so the API is right to refuse it with `on=false`."""
    breaks_rule: bool = "forSeconds" in case.query and case.query.get("on") in (False, "false")
    return not (isinstance(failure, RejectedPositiveData) and breaks_rule and response.status_code == 400)
