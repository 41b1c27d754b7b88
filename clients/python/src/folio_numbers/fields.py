"""Converts between callers' values and protobuf fields."""

from __future__ import annotations

from datetime import date, datetime
from typing import Any, Mapping
from uuid import UUID

from google.protobuf.descriptor import FieldDescriptor
from google.protobuf.message import Message

from .errors import FolioError

_TEXT = FieldDescriptor.CPPTYPE_STRING
_FLAG = FieldDescriptor.CPPTYPE_BOOL


def present(message: Any, name: str) -> Any:
    """Asserts that a response has a required part."""
    if message.HasField(name):
        return getattr(message, name)
    raise FolioError("INTERNAL_ERROR", f"the response has no {name}", field=name)


def fill(message: Message, given: Mapping[str, Any]) -> None:
    """Sets the given fields. A value that does not fit its field never leaves the client.

    Raises:
        FolioError: VALIDATION_ERROR, with the field
        TypeError: for an unknown option
    """
    for name, value in given.items():
        if value is None:
            continue
        field = message.DESCRIPTOR.fields_by_name.get(name)
        if field is None:
            raise TypeError(f"unknown option {name!r} for this call")
        # Descriptors of protobuf 7 have no label any more, and those of 4 no is_repeated.
        repeated = hasattr(getattr(message, name), "extend")
        messages: list[dict[str, object]] = []
        try:
            # To protobuf, True is the number 1.
            if isinstance(value, bool) and field.cpp_type != _FLAG:
                raise TypeError(value)
            if repeated and field.message_type is None:
                getattr(message, name).extend(value)
            elif repeated:
                messages = [dict(one) for one in value]
            else:
                setattr(message, name, _as_text(value) if field.cpp_type == _TEXT else value)
        except (TypeError, ValueError) as error:
            problem = f"{name} must be {_expected(field, repeated, value)}"
            raise FolioError("VALIDATION_ERROR", problem, field=name) from error
        for one in messages:
            fill(getattr(message, name).add(), one)


def _as_text(value: Any) -> Any:
    """Converts ids and dates, whose text is unambiguous. The day of a datetime depends on a time zone, so it is rejected."""
    is_date = isinstance(value, date) and not isinstance(value, datetime)
    return str(value) if is_date or isinstance(value, UUID) or type(value) is int else value


def _expected(field: FieldDescriptor, repeated: bool, value: Any) -> str:
    if repeated:
        return "a list of strings" if field.message_type is None else "a list of dicts"
    if field.cpp_type == _TEXT and not isinstance(value, str):
        return f"a str, int, UUID or date, not {type(value).__name__}"
    if field.cpp_type == _TEXT:
        return "a str without unpaired Unicode surrogates"
    if field.cpp_type == _FLAG:
        return "True or False"
    bits = 31 if field.cpp_type == FieldDescriptor.CPPTYPE_INT32 else 53
    return f"an integer of at most 2^{bits}-1"
