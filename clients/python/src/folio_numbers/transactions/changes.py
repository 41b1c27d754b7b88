"""Confirms, releases and voids numbers, and reports each failure instead of raising it."""

from __future__ import annotations

from typing import Any, Awaitable, Callable, Optional, Sequence, TypeVar

import grpc

from ..errors import FolioError
from ..grpc_failure import folio_error_of
from .caller import NUMBERS_PER_CALL, Caller, Number, NumberProblem, problem_of

OwnNumber = TypeVar("OwnNumber", bound=Number)

#: After these, the calls for the other numbers would fail too.
_OUTAGES = ("NOT_EXECUTED", "OUTCOME_UNKNOWN", "RATE_LIMIT_EXCEEDED", "UNAUTHENTICATED")


class NumberChanges:
    """After an outage it makes no more calls, so a cluster that is down costs one deadline, not one for each number."""

    def __init__(self, caller: Caller, report: Callable[[NumberProblem], Awaitable[None]]) -> None:
        self._caller = caller
        self._report = report
        self.outage: Optional[FolioError] = None

    async def confirm(self, numbers: Sequence[OwnNumber]) -> list[OwnNumber]:
        """Returns those that are now confirmed."""
        folio = self._caller.folio
        confirmed: list[OwnNumber] = []
        for start in range(0, len(numbers), NUMBERS_PER_CALL):
            batch = numbers[start : start + NUMBERS_PER_CALL]
            if await self._try(folio.confirm_batch, numbers=[_name_of(number) for number in batch]) is None:
                confirmed += batch
                continue
            # The list's error doesn't give each number's cause.
            for number in batch:
                failure = await self._try(folio.confirm, **_name_of(number))
                if failure is None:
                    confirmed.append(number)
                else:
                    await self._report_failure(number, "is saved, but couldn't be confirmed", failure)
        return confirmed

    async def release(self, numbers: Sequence[Number]) -> None:
        for number in numbers:
            failure = await self._try(self._caller.folio.release, reason="the transaction was rolled back", **_name_of(number))
            # If the number belongs to another draw, it was released: by the first try of a call that had to be retried.
            if failure is not None and not (_is_rejection(failure) and failure.field == "message_id"):
                await self._report_failure(number, "was rolled back, but couldn't be released", failure)

    async def void(self, number: Number) -> bool:
        """Returns whether the number is now void."""
        failure = await self._try(self._caller.folio.void, reason="no transaction saved the number", **_name_of(number))
        if failure is not None:
            await self._report_failure(number, "is abandoned, but couldn't be voided", failure)
        return failure is None

    async def _try(self, call: Callable[..., Any], **options: Any) -> Optional[FolioError]:
        """Returns why the call failed, or None if it succeeded."""
        caller = self._caller
        if self.outage is not None:
            return self.outage
        try:
            await caller.result(call(client_id=caller.client_id, deadline_ms=caller.deadline_ms, **options))
        except FolioError as error:
            # If a retry is rejected after an unknown outcome, the client reports OUTCOME_UNKNOWN. But these calls are
            # replayed once they took effect, so the rejection is the answer.
            if error.code == "OUTCOME_UNKNOWN" and isinstance(error.__cause__, grpc.RpcError):
                last = folio_error_of(error.__cause__, "", error.request_id)
                if _is_rejection(last):
                    return last
            if error.code in _OUTAGES:
                self.outage = error
            return error
        return None

    async def _report_failure(self, number: Number, text: str, failure: FolioError) -> None:
        await self._report(problem_of("conflict" if _is_rejection(failure) else "unsettled", number, text, failure))


def _is_rejection(error: FolioError) -> bool:
    return error.code in ("CONFLICT", "NOT_FOUND")


def _name_of(number: Number) -> dict[str, str]:
    """With the draw's id, a call can't affect a later draw of the same number."""
    return {"prefix": number.prefix, "full_number": number.full_number, "message_id": number.message_id}
