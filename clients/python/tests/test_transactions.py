"""What is specific to Python in FolioTransactions. test/clients/transactions.ts has the cases of all clients."""

import asyncio
import pickle
import sqlite3
import unittest
from contextlib import asynccontextmanager, closing, contextmanager, nullcontext, suppress

from folio_numbers import AsyncFolioClient, AsyncFolioTransactions, DrawnNumber, FolioClient, FolioError, FolioTransactions, ReplayError

NUMBER = DrawnNumber("INV1", "INV", 1, "", "2026-11-20T08:30:00.000Z", "1-0", False, None)


class RecordingClient:
    def __init__(self):
        self.calls = []

    def next(self, prefix, **options):
        return NUMBER

    def confirm_batch(self, **options):
        self.calls.append("confirm")

    def release(self, **options):
        self.calls.append("release")


class AsyncRecordingClient(RecordingClient):
    async def next(self, prefix, **options):
        return NUMBER


@contextmanager
def replacing_errors(*, keeps_cause):
    try:
        yield
    except ValueError as error:
        raise KeyError() from (error if keeps_cause else None)


class Run(unittest.TestCase):
    def setUp(self):
        self.folio = RecordingClient()
        self.transactions = FolioTransactions(self.folio, "billing", on_problem=lambda problem: self.folio.calls.append(problem.kind))

    def fail_in(self, transaction, error=ValueError):
        with self.transactions.run(transaction) as draws:
            draws.next("INV")
            raise error

    def test_a_retry_loop_over_sqlite_releases_the_first_attempt_and_confirms_the_second(self):
        with closing(sqlite3.connect(":memory:")) as connection:
            connection.execute("CREATE TABLE invoices (number UNIQUE, amount NOT NULL)")
            for amount in (None, 1):
                with suppress(sqlite3.IntegrityError), self.transactions.run(connection) as draws:
                    draws.transaction.execute("INSERT INTO invoices VALUES (?, ?)", (draws.next("INV").full_number, amount))
            self.assertEqual(connection.execute("SELECT * FROM invoices").fetchall(), [("INV1", 1)])
        self.assertEqual(self.folio.calls, ["release", "confirm"])

    def test_a_transaction_that_swallows_the_error_is_in_doubt(self):
        self.fail_in(suppress(ValueError))
        self.assertEqual(self.folio.calls, ["unsettled"])

    def test_another_error_only_shows_a_rollback_if_the_first_one_is_its_cause(self):
        self.assertRaises(KeyError, self.fail_in, replacing_errors(keeps_cause=True))
        self.assertRaises(KeyError, self.fail_in, replacing_errors(keeps_cause=False))
        self.assertEqual(self.folio.calls, ["release", "unsettled"])

    def test_any_exception_passes_through_unchanged(self):
        for error in (KeyboardInterrupt, StopIteration):
            self.assertRaises(error, self.fail_in, nullcontext(), error)
        self.assertEqual(self.folio.calls, ["release", "release"])

    def test_a_cancelled_task_releases_its_number(self):
        folio = AsyncRecordingClient()

        @asynccontextmanager
        async def transaction():
            yield

        async def cancelled():
            async with AsyncFolioTransactions(folio, "billing").run(transaction()) as draws:
                await draws.next("INV")
                asyncio.current_task().cancel()
                await asyncio.Event().wait()

        self.assertRaises(asyncio.CancelledError, asyncio.run, cancelled())
        self.assertEqual(folio.calls, ["release"])

    def test_each_kind_of_client_needs_its_own_kind_of_transactions(self):
        self.assertRaises(TypeError, FolioTransactions, AsyncFolioClient(["127.0.0.1:1"]), "billing")
        self.assertRaises(TypeError, AsyncFolioTransactions, FolioClient(["127.0.0.1:1"]), "billing")

    def test_is_saved_must_be_a_function_that_a_thread_can_call(self):
        for wrong in (True, asyncio.sleep):
            self.assertRaisesRegex(FolioError, "is_saved", FolioTransactions, self.folio, "billing", is_saved=wrong)

    def test_is_saved_works_without_a_deadline(self):
        self.transactions = FolioTransactions(self.folio, "billing", deadline_ms=float("inf"), is_saved=lambda _: False)
        self.assertRaises(ValueError, self.fail_in, nullcontext())
        self.assertEqual(self.folio.calls, ["release"])

    def test_a_replay_error_survives_pickling(self):
        error = pickle.loads(pickle.dumps(ReplayError("confirmed", NUMBER, "a")))
        self.assertEqual((error.code, error.reason, error.number), ("CONFLICT", "confirmed", NUMBER))
