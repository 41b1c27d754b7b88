"""Describes each call as a value: its request, when it may be retried, and how to read its response.

The generated unary calls are in plain_calls.py.
"""

from __future__ import annotations

import functools
import logging
import re
import uuid
from dataclasses import dataclass
from typing import Any, Callable, Generic, Iterable, Mapping, Optional, Sequence, TypeVar

from google.protobuf.message import Message

from . import options, records
from .errors import FolioError
from .failover import Repeatability, is_late_turn
from .fields import fill, fill_list
from .stubs.sequentialid import sequential_id_pb2 as wire

Result = TypeVar("Result")
Read = Callable[[Any], Result]

_PREFER_LEADER = frozenset(
    ("NumberDocuments", "Reserve", "Confirm", "ConfirmBatch", "Release", "ReleaseBatch", "Void", "VoidBatch")
)


@dataclass(frozen=True)
class Call(Generic[Result]):
    rpc: str
    request: Any
    repeatability: Repeatability
    read: Callable[[Any], Result]
    request_id: str
    #: None means the client's default deadline.
    deadline_ms: Optional[float]
    is_draw: bool = False

    def metadata(self, api_key: Optional[str], authorization: Optional[str] = None) -> tuple[tuple[str, str], ...]:
        texts = [("x-request-id", self.request_id), ("x-api-key", api_key), ("authorization", authorization)]
        return tuple((name, _printable(name, text)) for name, text in texts if text is not None)

    def prefers_leader(self) -> bool:
        """Whether this is one of the frequent writes besides single draws, which a follower would forward."""
        return self.rpc in _PREFER_LEADER

    def needs_lane(self) -> bool:
        """Whether the client must generate a key. Nodes trim a document's id, so a blank one doesn't make a retry
        safe.
        """
        request = self.request
        return self._is_keyed_draw() and not (request.idempotency_key or request.document_ref.strip())

    def with_advice(self, error: FolioError) -> FolioError:
        """Says how to retry a draw whose outcome is unknown. The caller needs its key, even a generated one."""
        if not self._is_keyed_draw() or error.code != "OUTCOME_UNKNOWN":
            return error
        key = self.request.idempotency_key or None
        guard = f"the idempotency key {key}" if key else "the same document_ref"
        message = error.message if is_late_turn(error) else f"{error.message}; to find out, repeat it with {guard}"
        return FolioError(error.code, message, field=error.field, request_id=error.request_id, idempotency_key=key)

    def _is_keyed_draw(self) -> bool:
        return self.is_draw and self.repeatability == "keyed"


def read(rpc: str, request: Message, fields: Mapping[str, object], answer: Read[Result]) -> Call[Result]:
    return _call(rpc, request, fields, "read", answer)


def change(rpc: str, request: Message, fields: Mapping[str, object], answer: Read[Result]) -> Call[Result]:
    return _call(rpc, request, fields, "once", answer)


def idempotent(rpc: str, request: Message, fields: Mapping[str, object], answer: Read[Result]) -> Call[Result]:
    """A change that has the same result however often it runs, so it can always be retried."""
    return _call(rpc, request, fields, "keyed", answer)


def settle(rpc: str, request: Message, fields: Mapping[str, object], answer: Read[Result]) -> Call[Result]:
    """A confirm, release or void. It is only retried with a reservation id or message id. Otherwise another caller
    may have drawn the released number in between, and a retry would affect that caller's number.
    """
    is_own = fields.get("reservation_id") or fields.get("message_id")
    return _call(rpc, request, fields, "keyed" if is_own else "once", answer)


def settle_all(rpc: str, request: Any, fields: Mapping[str, object], answer: Read[Result]) -> Call[Result]:
    """A list may be retried if each of its numbers may. It can hold the results of draws."""
    others = dict(fields)
    numbers = others.pop("numbers")
    if isinstance(numbers, Iterable):
        numbers = [_issued(one) if isinstance(one, records.DrawnNumber) else one for one in numbers]
    fill(request, {"numbers": numbers})
    return _call(rpc, request, others, "keyed" if all(one.message_id for one in request.numbers) else "once", answer)


def _issued(drawn: records.DrawnNumber) -> options.IssuedNumber:
    return {"prefix": drawn.prefix, "full_number": drawn.full_number, "message_id": drawn.message_id}


def draw(rpc: str, request: Message, fields: Mapping[str, object], answer: Read[Result]) -> Call[Result]:
    return _call(rpc, request, fields, "once" if fields.get("idempotency_key") == "" else "keyed", answer, is_draw=True)


def draw_all(rpc: str, request: Any, fields: Mapping[str, object], answer: Read[Result]) -> Call[Result]:
    """A list of draws may always be retried, because nodes reject it unless every draw has a document."""
    call = _call(rpc, request, fields, "keyed", answer)
    for document in request.documents:
        _require_awaited(document)
    return call


def update_config(
    prefix: str, settings: options.ConfigChange, given: options.UpdateOptions, answer: Read[Result]
) -> Call[Result]:
    for name in settings:
        if name not in options.ConfigChange.__annotations__:
            raise TypeError(f"unknown setting {name!r}")
    names = {"template": "format", "start": "initial_value", "maximum": "max_value"}
    definition = {names.get(name, name): value for name, value in settings.items()}
    others = dict(given)
    version = others.pop("expected_version", None)
    request = wire.UpdateConfigRequest()
    ranges = definition.pop("ranges", None)
    if ranges is not None:
        request.config.ranges.SetInParent()
        fill_list(request.config.ranges, "ranges", ranges)
    fill(request.config, {**definition, "prefix": prefix, "version": version})
    return change("UpdateConfig", request, others, answer)


def reset(
    prefix: str, new_value: int, reason: str, given: options.ResetOptions, answer: Read[Result]
) -> Call[Result]:
    scope = {name: value for name, value in given.items() if name in wire.Scope.DESCRIPTOR.fields_by_name}
    others = {name: value for name, value in given.items() if name not in scope}
    request = wire.ResetCounterRequest()
    fill(request.scope, scope)
    return change("ResetCounter", request, {"prefix": prefix, "new_value": new_value, "reason": reason, **others}, answer)


def import_numbers(
    prefix: str, numbers: Sequence[options.OldNumber], reason: str, others: Mapping[str, object]
) -> Call[records.ImportedNumbers]:
    asked: dict[str, object] = {"prefix": prefix, "numbers": numbers, "reason": reason, **others}
    # Nothing is imported twice, so a retry is safe. But only a dry run is certain to have changed nothing.
    repeatability: Repeatability = "read" if others.get("dry_run") else "keyed"
    return _call("ImportNumbers", wire.ImportNumbersRequest(), asked, repeatability, records.imported_numbers_of)


def export_records(prefix: str, after: Optional[str], given: options.ExportOptions) -> Call[Any]:
    """The result is the stream and its first response."""
    asked: dict[str, object] = {"prefix": prefix, "after": after, **given}
    return read("ExportRecords", wire.ExportRecordsRequest(), asked, lambda opened: opened)


def watch(given: options.EventsOptions) -> Call[Any]:
    """The result is the stream and its first response."""
    return read("Watch", wire.WatchRequest(), given, lambda opened: opened)


def _call(
    rpc: str,
    request: Message,
    given: Mapping[str, Any],
    repeatability: Repeatability,
    answer: Read[Result],
    is_draw: bool = False,
) -> Call[Result]:
    fields = dict(given)
    deadline_ms = fields.pop("deadline_ms", None)
    request_id = fields.pop("request_id", None)
    fill(request, fields)
    if is_draw or rpc in ("Reserve", "Confirm"):
        _require_awaited(request)
    return Call(
        rpc=rpc,
        request=request,
        repeatability=repeatability,
        read=answer,
        request_id=str(uuid.uuid4()) if request_id is None else request_id,
        deadline_ms=deadline_ms,
        is_draw=is_draw,
    )


def _require_awaited(request: Any) -> None:
    """Rejects an id that contains an un-awaited coroutine. f"{coroutine}" holds a memory address, which the next
    coroutine reuses, so two documents would share a number.
    """
    for name in ("document_ref", "idempotency_key"):
        if "<coroutine object " in getattr(request, name, ""):
            raise FolioError("VALIDATION_ERROR", f"{name} contains a coroutine. Is an await missing?", field=name)
        placeholder = re.search(r"(undefined|null|None|0{8}(-0000){4}0{8})$", getattr(request, name, ""))
        if placeholder:
            _warn_of_placeholder(name, placeholder.group())


@functools.lru_cache(maxsize=None)
def _warn_of_placeholder(name: str, placeholder: str) -> None:
    """Warns once about an id such as "invoice-None". That isn't an error, because order-17-null can be a real id.
    This uses `logging`, because a program can make `warnings` raise exceptions.
    """
    message = '%s ends in "%s". If a row has no id yet, all such rows get the same number.'
    logging.getLogger("folio_numbers").warning(message, name, placeholder)


def _printable(name: str, text: str) -> str:
    if isinstance(text, str) and re.fullmatch(r"[\x20-\x7e]+", text):
        return text
    raise FolioError("VALIDATION_ERROR", f"{name} must be printable ASCII characters", field=name)
