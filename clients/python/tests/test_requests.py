import unittest
from types import SimpleNamespace
from typing import Any, cast, get_args, get_type_hints

from google.protobuf.message import Message

from folio_numbers import FolioError, calls, fields, options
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
    # Lists of texts are no messages' lists.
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
        # What is one request and one answer is generated from the same fields.
        for call in (
            calls.reset("x", 1, "x", given(options.ResetOptions), len),
            calls.update_config("x", given(options.ConfigChange), given(options.UpdateOptions), len),
            calls.import_numbers("x", [given(options.OldNumber)], "x", {**given(options.ImportOptions), "behind": ["x"], "last_numbers": ["x"]}),
            calls.export_records("x", "x", given(options.ExportOptions)),
            calls.watch(given(options.EventsOptions)),
        ):
            with self.subTest(call.rpc):
                self.assertEqual(missing_in(call.request), [])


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
