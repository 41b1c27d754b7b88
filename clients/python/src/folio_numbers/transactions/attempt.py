"""The numbers of one attempt of a database transaction, and what happens to them when it ends."""

from __future__ import annotations

import threading
import uuid
from dataclasses import dataclass
from typing import Any, Collection, Literal, Mapping, Optional

from ..errors import FolioError
from ..records import DrawnNumber
from .caller import ATTEMPT, Caller, invalid, problem_of
from .changes import NumberChanges
from .is_saved import ask_database
from .replays import is_confirmed, require_reasons, require_usable

_State = Literal["open", "committing", "committed", "rolled back"]


@dataclass
class _Held:
    number: DrawnNumber
    #: Only a number that no other attempt can hold may be released. A stored id's number may be in a concurrent one.
    is_releasable: bool
    #: A stored id can be drawn several times.
    count: int = 0


class Attempt:
    def __init__(self, caller: Caller) -> None:
        self._caller = caller
        #: Guards the fields below. It is never held during a call to Folio.
        self._lock = threading.Lock()
        self._state: _State = "open"
        self._held: dict[tuple[str, ...], _Held] = {}
        #: An event for each draw in flight.
        self._in_flight: set[Any] = set()

    async def next(self, prefix: str, accept: Collection[str], given: Mapping[str, Any]) -> DrawnNumber:
        require_reasons(accept)
        options = self._options_of(given)
        finished = self._caller.new_event()
        with self._lock:
            self._require_open()
            self._in_flight.add(finished)
        try:
            number: DrawnNumber = await self._caller.result(self._caller.folio.next(prefix, **options))
            document_ref = given.get("document_ref")
            is_stored = document_ref is not None
            needs_state = is_stored and number.replayed and "confirmed" not in accept
            confirmed = needs_state and await is_confirmed(self._caller, number, document_ref, options["deadline_ms"])
            # One lock covers the check and the change, so two concurrent draws for one id can't both pass.
            with self._lock:
                if self._state == "open":
                    require_usable(number, document_ref, accept, repeated=_key_of(number) in self._held, confirmed=confirmed)
                    self._held.setdefault(_key_of(number), _Held(number, not is_stored)).count += 1
                    return number
            # The application never sees this number, so no transaction can save it.
            if not is_stored:
                await self._changes().release([number])
            raise _ended()
        finally:
            with self._lock:
                self._in_flight.remove(finished)
            finished.set()

    async def discard(self, number: DrawnNumber) -> None:
        with self._lock:
            self._require_open()
            held = self._held.get(_key_of(number)) if isinstance(number, DrawnNumber) else None
            if held is None:
                raise invalid("number", "must be a result of this transaction's next() that wasn't discarded yet")
            held.count -= 1
            if held.count == 0:
                del self._held[_key_of(number)]
        if held.is_releasable:
            await self._give_up([number])

    def committing(self) -> None:
        with self._lock:
            if self._state == "open":
                self._state = "committing"

    async def committed(self) -> None:
        # This also confirms after a rollback was reported by mistake, so that a released number shows as a conflict.
        with self._lock:
            if self._state == "committed":
                return
            self._state = "committed"
        await self._changes().confirm([held.number for held in await self._final_numbers()])

    async def rolled_back(self, *, is_certain: bool = False) -> None:
        with self._lock:
            if self._state not in ("open", "committing"):
                return
            is_certain |= self._state == "open"
            self._state = "rolled back"
        numbers = await self._final_numbers()
        if is_certain:
            return await self._give_up([held.number for held in numbers if held.is_releasable])
        for held in numbers:
            text = "is left for the settling job, because its transaction may or may not have committed"
            await self._caller.report(problem_of("unsettled", held.number, text))

    async def succeeded(self, body_error: Optional[BaseException]) -> None:
        """Ends an attempt whose transaction raised nothing. If it swallowed the body's error, it may have committed."""
        await (self.committed() if body_error is None else self.rolled_back())

    async def failed(self, error: BaseException, body_error: Optional[BaseException]) -> None:
        """Ends an attempt whose transaction raised `error`. Only the body's own error shows that it was rolled back."""
        await self.rolled_back(is_certain=body_error is not None and _is_caused_by(error, body_error))

    async def _give_up(self, numbers: list[DrawnNumber]) -> None:
        """Releases numbers that the attempt didn't save. A row may have one anyway, for example after a write outside
        the transaction. If that one were reused, every later attempt would draw it and fail on the unique index.
        """
        saved, unsaved = await ask_database(self._caller, numbers)
        changes = self._changes()
        await changes.confirm(saved)
        await changes.release(unsaved)

    def _options_of(self, given: Mapping[str, Any]) -> dict[str, Any]:
        if given.get("idempotency_key") is not None:
            raise invalid("idempotency_key", "can't be used in a transaction, because two attempts would share a number")
        client_id = self._caller.client_id
        if given.get("client_id") not in (None, client_id):
            raise invalid("client_id", f"must be omitted or {client_id!r}, which the settling job looks for")
        document_ref = given.get("document_ref")
        if isinstance(document_ref, str) and not document_ref.strip():
            raise invalid("document_ref", "must not be blank: omit it if the document has no stored id")
        if isinstance(document_ref, str) and document_ref.strip().startswith(ATTEMPT):
            raise invalid("document_ref", f'must not start with "{ATTEMPT}", which marks numbers without a stored id')
        return {
            **given,
            "document_ref": f"{ATTEMPT}{uuid.uuid4()}" if document_ref is None else document_ref,
            "client_id": client_id,
            "deadline_ms": self._caller.deadline_ms if given.get("deadline_ms") is None else given["deadline_ms"],
        }

    def _require_open(self) -> None:
        if self._state != "open":
            raise _ended()

    async def _final_numbers(self) -> list[_Held]:
        """Waits for the draws in flight. The attempt is no longer open, so they add no numbers."""
        with self._lock:
            in_flight = list(self._in_flight)
        for finished in in_flight:
            await self._caller.result(finished.wait())
        return list(self._held.values())

    def _changes(self) -> NumberChanges:
        return NumberChanges(self._caller, self._caller.report)


def _key_of(number: DrawnNumber) -> tuple[str, ...]:
    """Documents aren't compared by their ids, because Folio accepts several spellings of one id."""
    return (number.prefix, number.full_number, number.message_id)


def _ended() -> FolioError:
    return FolioError("VALIDATION_ERROR", "the transaction of these draws has ended. Finish every draw inside its transaction")


def _is_caused_by(error: Optional[BaseException], cause: BaseException) -> bool:
    seen = set()
    while error is not None and error is not cause and id(error) not in seen:
        seen.add(id(error))
        error = error.__cause__
    return error is cause
