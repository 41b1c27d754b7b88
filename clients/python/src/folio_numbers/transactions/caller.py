"""How the rules for transactions reach Folio.

The rules are written once, as coroutines that only wait through `Caller.result`. With the blocking client that never
suspends, so `run_blocking` finishes them in a single step, without an event loop.
"""

from __future__ import annotations

import asyncio
import inspect
import logging
import threading
from dataclasses import dataclass
from datetime import datetime
from typing import Any, Callable, Coroutine, Literal, Optional, Protocol, TypeVar, Union

from ..errors import FolioError
from ..failover import require_deadline
from ..records import DrawnNumber, UnconfirmedNumbers

Result = TypeVar("Result")

#: Starts the id of a number that was drawn without a document.
ATTEMPT = "attempt:"
#: The most numbers that one call confirms or lists.
NUMBERS_PER_CALL = 1000

_log = logging.getLogger("folio_numbers")


@dataclass(frozen=True)
class NumberProblem:
    """A number whose state in Folio may not match your database."""

    #: "unsettled": the settling job takes care of it. "conflict": a person must look at it.
    kind: Literal["unsettled", "conflict"]
    prefix: str
    full_number: str
    message: str
    cause: Optional[BaseException] = None


class Number(Protocol):
    @property
    def prefix(self) -> str: ...

    @property
    def full_number(self) -> str: ...

    @property
    def message_id(self) -> str: ...


class Caller:
    """Calls Folio in the name of one database."""

    def __init__(
        self,
        folio: Any,
        client_id: str,
        on_problem: Optional[Callable[[NumberProblem], object]],
        deadline_ms: Optional[float],
        *,
        is_saved: Optional[Callable[[DrawnNumber], object]],
        is_async: bool,
    ) -> None:
        # Nodes trim the id, so the job wouldn't recognize its own numbers.
        if not isinstance(client_id, str) or not client_id or client_id != client_id.strip():
            raise invalid("client_id", f"must name your database, without surrounding spaces, not {client_id!r}")
        if deadline_ms is not None:
            require_deadline(deadline_ms)
        if inspect.iscoroutinefunction(folio.next) != is_async:
            raise TypeError("use FolioTransactions with a FolioClient, and AsyncFolioTransactions with an AsyncFolioClient")
        if is_saved is not None and not callable(is_saved):
            raise invalid("is_saved", f"must be a function, not {is_saved!r}")
        if inspect.iscoroutinefunction(is_saved) and not is_async:
            raise invalid("is_saved", "can only be async with AsyncFolioTransactions")
        self.folio = folio
        self.is_saved = is_saved
        self.client_id = client_id
        self.deadline_ms = deadline_ms
        self._on_problem = on_problem or _log_problem
        self.is_async = is_async

    async def result(self, returned: Any) -> Any:
        """The result of a call to the client or to one of the application's functions."""
        return await returned if self.is_async and inspect.isawaitable(returned) else returned

    def new_event(self) -> Union[asyncio.Event, threading.Event]:
        return asyncio.Event() if self.is_async else threading.Event()

    async def unconfirmed(
        self,
        prefix: str,
        since: Union[str, datetime, None],
        before: Union[str, datetime],
        deadline_ms: Optional[float],
        keep: Callable[[UnconfirmedNumbers], bool],
    ) -> list[UnconfirmedNumbers]:
        options = {"drawn_since": since, "drawn_before": before, "limit": NUMBERS_PER_CALL, "deadline_ms": deadline_ms}
        kept: list[UnconfirmedNumbers] = []
        after: Optional[str] = ""
        # A page can be empty and still have a `next`.
        while after is not None:
            page = await self.result(self.folio.unconfirmed(prefix, after=after, **options))
            kept += filter(keep, page.numbers)
            after = page.next
        return kept

    async def report(self, problem: NumberProblem) -> None:
        try:
            await self.result(self._on_problem(problem))
        except Exception:
            # The caller must see its transaction's own result.
            _log.exception("on_problem failed for: %s", problem.message)


def run_blocking(rules: Coroutine[Any, Any, Result]) -> Result:
    try:
        rules.send(None)
    except StopIteration as finished:
        result: Result = finished.value
        return result
    raise AssertionError("a call of the blocking client was suspended")


def problem_of(
    kind: Literal["unsettled", "conflict"], number: Number, text: str, cause: Optional[BaseException] = None
) -> NumberProblem:
    message = f"{number.full_number} of {number.prefix} {text}" + ("" if cause is None else f": {cause}")
    return NumberProblem(kind, number.prefix, number.full_number, message, cause)


def invalid(field: str, text: str) -> FolioError:
    return FolioError("VALIDATION_ERROR", f"{field} {text}", field=field)


def _log_problem(problem: NumberProblem) -> None:
    _log.log(logging.ERROR if problem.kind == "conflict" else logging.WARNING, "%s", problem.message)
