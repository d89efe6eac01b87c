"""Selects and counts the cases of a Python suite, and decides its exit status. The suite prints its own table."""

import re
import sys
from collections.abc import Callable, Iterable, Mapping
from typing import Generic, NoReturn, TypeVar

Case = TypeVar("Case")


class Runner(Generic[Case]):
    """`cases` has those whose names contain the pattern, in their order. If there is none, `refuse` ends the suite.

    The refusal lists all names, or `names` if there are too many.
    """

    def __init__(
        self,
        cases: Mapping[str, Case],
        pattern: str,
        refuse: Callable[[str], NoReturn] = sys.exit,
        is_regex: bool = False,
        names: Iterable[str] | None = None,
    ) -> None:
        expression = pattern if is_regex else re.escape(pattern)
        self.cases: dict[str, Case] = {name: case for name, case in cases.items() if re.search(expression, name)}
        self.passed = self.failed = 0
        if not self.cases:
            refuse(f'no case matches "{pattern}"; there are: {"; ".join(names or cases)}')

    def count(self, has_passed: bool) -> None:
        self.passed += has_passed
        self.failed += not has_passed

    def finish(self) -> NoReturn:
        """Ends the suite, with status 0 only if cases have run and all have passed."""
        sys.exit(0 if self.passed and not self.failed else 1)
