"""The job that settles the numbers that crashes and doubtful commits left unconfirmed."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from typing import Callable, Literal, Optional, Union, get_args

from ..records import UnconfirmedNumbers
from .caller import ATTEMPT, Caller, NumberProblem, problem_of
from .changes import NumberChanges

#: "saved": a committed row has the number. "abandoned": no transaction can still save it. "pending": one still can.
NumberFate = Literal["saved", "abandoned", "pending"]

_DEFAULT_AGE = timedelta(hours=1)
_NOT_OURS = "has this client id, but was drawn in a batch or without a document: look the number up in every system, then confirm or void it"


@dataclass(frozen=True)
class UnsettledNumber:
    """A number that your database drew, and never confirmed or released."""

    prefix: str
    full_number: str
    message_id: str
    #: The stored id that it was drawn for. None if it was drawn without a document.
    document_ref: Optional[str]
    #: YYYY-MM-DD.
    document_date: str
    #: RFC 3339, UTC.
    generated_at: str


@dataclass(frozen=True)
class Settlement:
    """What the job did, or would do after a dry run."""

    confirmed: tuple[UnsettledNumber, ...]
    voided: tuple[UnsettledNumber, ...]
    pending: tuple[UnsettledNumber, ...]
    #: Alert on these.
    problems: tuple[NumberProblem, ...]


class SettlingJob:
    def __init__(self, caller: Caller, look_up: Callable[[UnsettledNumber], object], dry_run: bool) -> None:
        if not callable(look_up):
            raise TypeError("look_up must be a function")
        self._caller = caller
        self._look_up = look_up
        self._dry_run = dry_run
        self._problems: list[NumberProblem] = []
        self._changes = NumberChanges(caller, self._report)

    async def run(self, prefix: str, since: Union[str, datetime, None], before: Union[str, datetime, None]) -> Settlement:
        caller = self._caller
        if before is None:
            before = datetime.now(timezone.utc) - _DEFAULT_AGE
        # Another system's number is in none of this database's rows, and would look abandoned.
        own = await caller.unconfirmed(prefix, since, before, caller.deadline_ms, lambda one: one.client_id == caller.client_id)
        found: dict[str, list[UnsettledNumber]] = {"saved": [], "abandoned": [], "pending": []}
        for entry in own:
            number = _unsettled_number_of(entry)
            if entry.count > 1 or not entry.document_ref:
                await self._report(problem_of("conflict", number, _NOT_OURS))
                continue
            try:
                fate = await self._fate_of(number)
            except Exception as error:
                await self._report(problem_of("unsettled", number, "couldn't be looked up", error))
                continue
            # The job never releases: after a restore of the database, a missing row may be on paper.
            if fate != "abandoned" or self._dry_run or await self._void_and_check(number):
                found[fate].append(number)
        confirmed = found["saved"] if self._dry_run else await self._changes.confirm(found["saved"])
        return Settlement(tuple(confirmed), tuple(found["abandoned"]), tuple(found["pending"]), tuple(self._problems))

    async def _fate_of(self, number: UnsettledNumber) -> str:
        fate = await self._caller.result(self._look_up(number))
        if not isinstance(fate, str) or fate not in get_args(NumberFate):
            raise TypeError(f'look_up must return "saved", "abandoned" or "pending", not {fate!r}')
        return fate

    async def _void_and_check(self, number: UnsettledNumber) -> bool:
        """A void also succeeds on a confirmed number. So if a slow transaction commits and confirms just before the
        void, only a second lookup can tell. If it commits after that lookup, its own confirm fails and reports it.
        """
        is_sent = self._changes.outage is None
        is_void = await self._changes.void(number)
        if not is_sent:
            return False
        # A void that failed may have happened too.
        state = "is void" if is_void else "may be void"
        try:
            if await self._fate_of(number) == "saved":
                await self._report(problem_of("conflict", number, f"{state}, but was saved just after it was called abandoned"))
        except Exception as error:
            await self._report(problem_of("conflict", number, f"{state}, and the check that it still isn't saved failed", error))
        return is_void

    async def _report(self, problem: NumberProblem) -> None:
        self._problems.append(problem)


def _unsettled_number_of(entry: UnconfirmedNumbers) -> UnsettledNumber:
    return UnsettledNumber(
        prefix=entry.prefix,
        full_number=entry.first_full_number,
        message_id=entry.message_id,
        document_ref=None if entry.document_ref.startswith(ATTEMPT) else entry.document_ref,
        document_date=entry.document_date,
        generated_at=entry.generated_at,
    )
