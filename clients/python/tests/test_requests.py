import unittest
from datetime import date, datetime, timedelta, timezone
from types import SimpleNamespace
from typing import Any, cast, get_args, get_type_hints

from google.protobuf.message import Message

from folio_numbers import FolioError, GrantedRange, calls, fields, options
from folio_numbers.stubs.sequentialid import sequential_id_pb2 as wire


def given(kind: Any) -> Any:
    """A value for every option."""
    values: dict[Any, Any] = {str: "x", int: 1, bool: True, float: 1.0}
    kinds = {name: (get_args(hint) or [hint])[0] for name, hint in get_type_hints(kind).items()}
    return {name: values.get(kind, "x") for name, kind in kinds.items()}


def _messages_of(value: Any) -> list[Message]:
    return [one for one in value if isinstance(one, Message)] if hasattr(value, "add") else []


def missing_in(message: Message) -> list[str]:
    present = {field.name: value for field, value in message.ListFields()}
    absent = [field.full_name for field in message.DESCRIPTOR.fields if field.name not in present]
    messages = [value for value in present.values() if isinstance(value, Message)]
    # Also check the messages in repeated fields.
    messages += [one for value in present.values() for one in _messages_of(value)]
    inner = [name for message in messages for name in missing_in(message)]
    return absent + inner


class NewestMessage:
    """A message as in protobuf 7, whose fields have no `label`."""

    def __init__(self, message: Any) -> None:
        kept = ("name", "cpp_type", "message_type")
        kinds = {
            field.name: SimpleNamespace(**{name: getattr(field, name) for name in kept})
            for field in message.DESCRIPTOR.fields
        }
        self.__dict__.update(message=message, DESCRIPTOR=SimpleNamespace(fields_by_name=kinds))

    def __getattr__(self, name: str) -> Any:
        return getattr(self.__dict__["message"], name)

    def __setattr__(self, name: str, value: Any) -> None:
        setattr(self.__dict__["message"], name, value)


class Requests(unittest.TestCase):
    def test_the_newest_protobuf_fills_requests_and_rejects_invalid_values(self) -> None:
        request = wire.ImportNumbersRequest()
        newest = cast(Message, NewestMessage(request))
        fields.fill(newest, {"prefix": "INV", "behind": ["a"], "numbers": [{"full_number": "INV-1"}]})
        self.assertEqual((request.prefix, list(request.behind), request.numbers[0].full_number), ("INV", ["a"], "INV-1"))
        for field, value, expected in (("prefix", 1.5, "a str"), ("behind", 1, "a list of strings")):
            with self.subTest(field), self.assertRaisesRegex(FolioError, f"{field} must be {expected}"):
                fields.fill(newest, {field: value})

    def test_every_field_of_a_request_has_an_option(self) -> None:
        # Only the handwritten requests are checked. The other calls are generated from the protocol's fields.
        for call in (
            calls.reset("x", 1, "x", given(options.ResetOptions), len),
            calls.update_config("x", {**given(options.ConfigChange), "ranges": [given(GrantedRange)]}, given(options.UpdateOptions), len),
            calls.import_numbers("x", [given(options.OldNumber)], "x", {**given(options.ImportOptions), "behind": ["x"], "last_numbers": ["x"]}),
            calls.export_records("x", "x", given(options.ExportOptions)),
            calls.watch(given(options.EventsOptions)),
        ):
            with self.subTest(call.rpc):
                only_in_responses = ["sequentialid.ConfigInfo.warning"] if call.rpc == "UpdateConfig" else []
                self.assertEqual(missing_in(call.request), only_in_responses)


if __name__ == "__main__":
    unittest.main()


class Placeholders(unittest.TestCase):
    def test_the_id_of_an_unsaved_row_is_sent_with_one_warning(self) -> None:
        with self.assertLogs("folio_numbers") as logs:
            for _ in range(2):
                call = calls.draw("GetNext", wire.GetNextRequest(document_ref=f"invoice-{None}"), {}, str)
        self.assertEqual(call.request.document_ref, "invoice-None")
        self.assertEqual(len(logs.output), 1)

    def test_the_all_zero_uuid_is_sent_with_a_warning(self) -> None:
        with self.assertLogs("folio_numbers") as logs:
            calls.draw("GetNext", wire.GetNextRequest(document_ref="00000000-0000-0000-0000-000000000000"), {}, str)
        self.assertIn('ends in "00000000-', logs.output[0])


class Times(unittest.TestCase):
    def test_a_datetime_with_a_time_zone_is_sent_wherever_a_time_is_taken(self) -> None:
        # Before 1893, Berlin's offset had seconds, which RFC 3339 can't express.
        for zone in (timezone.utc, timezone(timedelta(minutes=53, seconds=28))):
            moment = datetime(2026, 11, 20, 8, 0, 0, 1000, timezone.utc).astimezone(zone)
            for request, names in (
                (wire.ListUnconfirmedRequest(), ("drawn_before", "drawn_since")),
                (wire.AuditRequest(), ("from_time", "to_time")),
                (wire.ExportRecordsRequest(), ("from_time", "to_time")),
            ):
                fields.fill(request, dict.fromkeys(names, moment))
                self.assertEqual({getattr(request, name) for name in names}, {"2026-11-20T08:00:00.001000+00:00"})

    def test_the_error_names_only_types_that_the_field_takes(self) -> None:
        time = "drawn_before must be a datetime with a time zone, or a str such as 2026-11-20T08:00:00Z, not "
        day = "document_date must be a date, or a str such as 2026-11-20, not "
        for request, name, value, message in (
            (wire.ListUnconfirmedRequest(), "drawn_before", datetime(2026, 11, 20), time + "a naive datetime"),
            (wire.ListUnconfirmedRequest(), "drawn_before", date(2026, 11, 20), time + "date"),
            (wire.ListUnconfirmedRequest(), "drawn_before", 1795161600, time + "int"),
            (wire.GetNextRequest(), "document_date", datetime.now(timezone.utc), day + "datetime"),
        ):
            with self.subTest(message), self.assertRaises(FolioError) as raised:
                fields.fill(request, {name: value})
            self.assertEqual((raised.exception.message, raised.exception.field), (message, name))
