import asyncio
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import grpc

from folio_numbers import AsyncFolioClient, FolioClient, FolioError
from folio_numbers.grpc_failure import folio_error_of


class Failure:
    """An error without Folio's details, as gRPC raises it."""

    def __init__(self, status: grpc.StatusCode, details: str) -> None:
        self._status = status
        self._details = details

    def code(self) -> Any:
        return self._status

    def details(self) -> str:
        return self._details

    def trailing_metadata(self) -> tuple[()]:
        return ()


def code_of(details: str, status: grpc.StatusCode = grpc.StatusCode.UNAVAILABLE) -> str:
    return folio_error_of(Failure(status, details), "node", "request").code


class Failures(unittest.TestCase):
    def test_a_failed_dns_lookup_is_not_executed(self) -> None:
        for details in (
            # grpcio 1.51
            "DNS resolution failed for nosuch.invalid:9090: C-ares status is not ARES_SUCCESS: Domain name not found",
            # Newer versions of grpcio, whose EventEngine resolves names
            "errors resolving nosuch.invalid:9090: [Domain name not found]",
        ):
            with self.subTest(details):
                self.assertEqual(code_of(details), "NOT_EXECUTED")

    def test_a_lost_connection_leaves_the_outcome_unknown(self) -> None:
        self.assertEqual(code_of("Socket closed"), "OUTCOME_UNKNOWN")

    def test_a_reset_stream_or_a_broken_response_leaves_the_outcome_unknown(self) -> None:
        for details, status in (
            ("Received RST_STREAM with error code 11", grpc.StatusCode.RESOURCE_EXHAUSTED),
            ("Received message larger than max (1752460652 vs. 67108864)", grpc.StatusCode.RESOURCE_EXHAUSTED),
            ("No message returned for unary request", grpc.StatusCode.UNIMPLEMENTED),
            ("too_many_pings", grpc.StatusCode.RESOURCE_EXHAUSTED),
            ("Received RST_STREAM with error code 12", grpc.StatusCode.PERMISSION_DENIED),
        ):
            with self.subTest(details):
                self.assertEqual(code_of(details, status), "OUTCOME_UNKNOWN")

    def test_a_rejection_without_details_keeps_its_code(self) -> None:
        too_large = "Received message larger than max (2000000 vs 1048576)"
        self.assertEqual(code_of(too_large, grpc.StatusCode.RESOURCE_EXHAUSTED), "PAYLOAD_TOO_LARGE")
        self.assertEqual(code_of("access denied", grpc.StatusCode.PERMISSION_DENIED), "FORBIDDEN")
        self.assertEqual(code_of("Received http2 header with status: 404", grpc.StatusCode.UNIMPLEMENTED), "NOT_FOUND")

    def test_ok_without_a_message_leaves_the_outcome_unknown(self) -> None:
        empty = grpc.unary_stream_rpc_method_handler(lambda request, context: iter(()))
        handler = grpc.method_handlers_generic_handler("sequentialid.SequentialIDService", {"GetNext": empty})
        proxy = grpc.server(ThreadPoolExecutor(1), [handler])
        addresses = [f"127.0.0.1:{proxy.add_insecure_port('127.0.0.1:0')}"]
        proxy.start()
        self.addCleanup(proxy.stop, None)

        def draw() -> None:
            with FolioClient(addresses) as client:
                client.next("SG", idempotency_key="")

        async def draw_async() -> None:
            async with AsyncFolioClient(addresses) as client:
                await client.next("SG", idempotency_key="")

        for name, call in (("threads", draw), ("asyncio", lambda: asyncio.run(draw_async()))):
            with self.subTest(name):
                with self.assertRaises(FolioError) as raised:
                    call()
                self.assertEqual(raised.exception.code, "OUTCOME_UNKNOWN")


if __name__ == "__main__":
    unittest.main()
