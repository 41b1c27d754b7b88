"""Decides whether a transaction may use a number that its stored document id drew before."""

from __future__ import annotations

from typing import Collection, Literal, Optional, get_args

from ..errors import FolioError
from ..records import DrawnNumber
from .caller import Caller, invalid

ReplayReason = Literal["repeated", "confirmed", "other_date"]


class ReplayError(FolioError):
    """A stored document id already has a number, and saving it again may be wrong. To use that number anyway, draw
    again with the `reason` in `accept`.
    """

    def __init__(self, reason: ReplayReason, number: DrawnNumber, document_ref: object) -> None:
        cause = {
            "repeated": "which this transaction has already drawn. Two documents may have the same id",
            "confirmed": "which is already in use. The id may have been copied from another document, or the database restored",
            "other_date": f"which is dated {number.document_date}. Give the document that date, or correct or void the number",
        }[reason]
        advice = f'To use the number anyway, add "{reason}" to accept'
        message = f"the document {document_ref} has {number.full_number}, {cause}. {advice}"
        super().__init__("CONFLICT", message, field="document_ref")
        # Task queues pickle exceptions, which calls the constructor with these.
        self.args = (reason, number, document_ref)
        self.reason = reason
        self.number = number


def require_reasons(accept: Collection[str]) -> None:
    reasons = get_args(ReplayReason)
    if not isinstance(accept, (list, tuple, set, frozenset)) or any(word not in reasons for word in accept):
        raise invalid("accept", f"must be a list with any of {', '.join(reasons)}, not {accept!r}")


def require_usable(number: DrawnNumber, document_ref: object, accept: Collection[str], *, repeated: bool, confirmed: bool) -> None:
    applies = {"repeated": repeated, "confirmed": confirmed, "other_date": number.document_date is not None}
    for reason in get_args(ReplayReason):
        if applies[reason] and reason not in accept:
            raise ReplayError(reason, number, document_ref)


async def is_confirmed(caller: Caller, number: DrawnNumber, document_ref: object, deadline_ms: Optional[float]) -> bool:
    """An imported number counts as confirmed, because another system has issued it."""
    found = await caller.result(caller.folio.find(number.prefix, document_ref, deadline_ms=deadline_ms))
    if found is None or found.batch_id != number.message_id:
        message = f"{number.full_number} was voided or released while the document {document_ref} drew it: try again"
        raise FolioError("CONFLICT", message, field="document_ref")
    return bool(found.state != "issued" or found.imported)
