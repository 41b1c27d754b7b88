"""Postings in Tryton that fail, are repeated or are interrupted. tryton.ts starts it."""

import datetime
import json
import os
import signal
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

import erp as erp_program
import psycopg2
from databases import copy_database
from erp import YEAR, Erp, create_template
from folio_numbers import FolioError
from folio_setup import new_sequence, operator, unsettled
from trytond.exceptions import UserError
from trytond.model.exceptions import AccessError

FIRST, SECOND, THIRD = (f"{YEAR}-{counter}" for counter in (1, 2, 3))


def setUpModule():
    create_template()


class Postings(unittest.TestCase):
    def setUp(self):
        self.prefix = new_sequence(chronological=True)
        self.erp = Erp.create("first", self.prefix)

    def assert_books(self, numbers, others=None):
        """The invoices have these numbers in date order, and all are confirmed. `others` are Folio's other numbers."""
        self.assertEqual(self.erp.numbers(), numbers)
        self.assertEqual(unsettled(self.prefix), others or {})

    def post_and_die(self, invoice, moment):
        ended = subprocess.run([sys.executable, "-B", erp_program.__file__, self.erp.database, str(invoice), moment])
        self.assertEqual(ended.returncode, -signal.SIGKILL)

    def post_in_closed_journal(self, invoice):
        self.erp.close_journal(invoice)
        with self.assertRaises(AccessError):
            self.erp.post(invoice)

    def test_two_systems_share_a_series_and_each_settles_only_its_own_numbers(self):
        other = Erp.create("second", self.prefix)
        self.post_and_die(self.erp.draft(3, 1), "before the confirm")
        other.post(other.draft(3, 1))
        other.settle()
        self.assert_books([FIRST], {FIRST: "issued"})
        self.erp.settle()
        self.assert_books([FIRST])
        self.assertEqual(other.numbers(), [SECOND])

    def test_duplicated_invoices_get_their_own_numbers(self):
        original = self.erp.draft(3, 1)
        self.erp.post(original)
        with self.erp.transaction():
            Invoice = self.erp.Invoice
            default = {"invoice_date": datetime.date(YEAR, 3, 1)}
            copies = [Invoice.copy([Invoice(original)], default=default)[0].id for _ in range(2)]
        self.erp.post(*copies)
        self.assert_books([FIRST, SECOND, THIRD])

    def test_a_draft_that_is_refused_and_deleted_leaves_no_gap(self):
        refused = self.erp.draft(3, 1)
        self.post_in_closed_journal(refused)
        self.assert_books([], {FIRST: "released"})
        with self.erp.transaction():
            self.erp.Invoice.delete([self.erp.Invoice(refused)])
        self.erp.post(self.erp.draft(4, 1))
        self.assert_books([FIRST])

    def test_a_refund_that_is_retried_leaves_no_gap(self):
        invoice = self.erp.draft(3, 1)
        self.erp.post(invoice)
        with self.erp.transaction() as transaction:
            for end_attempt in (transaction.rollback, transaction.rollback, transaction.commit):
                self.erp.Invoice.credit([self.erp.Invoice(invoice)], refund=True, invoice_date=datetime.date(YEAR, 3, 2))
                end_attempt()
        self.assert_books([FIRST, SECOND])

    def test_a_posting_that_fails_and_is_redated_after_others_stays_in_date_order(self):
        failed = self.erp.draft(3, 1)
        self.post_in_closed_journal(failed)
        self.erp.post(self.erp.draft(4, 1))
        self.erp.redate(failed, 4, 2)
        self.erp.post(failed)
        self.assert_books([FIRST, SECOND])

    def test_a_posting_that_fails_on_31_december_and_is_redated_leaves_no_gap_between_numbers(self):
        self.erp.post(self.erp.draft(11, 30))
        failed = self.erp.draft(12, 31)
        self.post_in_closed_journal(failed)
        self.erp.redate(failed, 1, 1, YEAR + 1)
        self.erp.post(failed)
        self.assert_books([FIRST, f"{YEAR + 1}-1"], {SECOND: "released"})
        # The released number is the old year's next one.
        self.erp.post(self.erp.draft(11, 30))
        self.assert_books([FIRST, SECOND, f"{YEAR + 1}-1"])

    def test_a_later_invoice_cannot_interrupt_a_batch(self):
        first, second, later = self.erp.draft(10, 9), self.erp.draft(10, 9), self.erp.draft(10, 12)
        with self.erp.transaction():
            self.erp.Invoice.set_number([self.erp.Invoice(first)])
            self.assertRaises(psycopg2.errors.LockNotAvailable, self.erp.post, later)
            self.erp.post_uncommitted(first, second)
        self.erp.post(later)
        self.assert_books([FIRST, SECOND, THIRD])

    def test_the_series_goes_on_after_a_saved_number_was_released(self):
        with mock.patch("trytond.modules.sequence_folio.transaction.FolioDataManager.tpc_finish"):
            self.erp.post(self.erp.draft(3, 1))
        operator.release(prefix=self.prefix, full_number=FIRST, reason="a mistake")
        invoice = self.erp.draft(3, 1)
        with self.assertLogs("folio_numbers", "ERROR"):
            self.assertRaises(psycopg2.IntegrityError, self.erp.post, invoice)
        self.erp.post(invoice)
        self.assert_books([FIRST, SECOND])

    def test_a_version_of_tryton_that_would_bypass_folio_is_refused(self):
        with mock.patch("trytond.ir.sequence.Sequence.get_many", create=True):
            self.assertRaisesRegex(RuntimeError, "get_many", sys.modules["trytond.modules.sequence_folio"].register)

    def test_two_systems_cannot_post_dates_out_of_order(self):
        other = Erp.create("second", self.prefix)
        earlier, later = self.erp.draft(3, 1), other.draft(3, 2)
        with other.transaction() as transaction:
            other.post_uncommitted(later)
            with self.assertRaises(UserError) as raised:
                self.erp.post(earlier)
            self.assertIsInstance(raised.exception.__cause__, FolioError)
            transaction.rollback()
        self.erp.post(earlier)
        other.post(later)
        self.assert_books([FIRST])
        self.assertEqual(other.numbers(), [SECOND])

    def test_a_crash_before_the_commit_leaves_an_explained_gap(self):
        invoice = self.erp.draft(3, 1)
        self.post_and_die(invoice, "before the commit")
        self.erp.post(invoice)
        with self.assertLogs("trytond.modules.sequence_folio", "ERROR") as logs:
            self.erp.settle(dry_run=True)
            self.assert_books([SECOND], {FIRST: "issued"})
            self.erp.settle()
        self.assertRegex(" ".join(logs.output), f"{FIRST} .* would be voided.*{FIRST} .* was voided")
        self.assert_books([SECOND], {FIRST: "void"})

    def test_after_a_restore_a_sent_invoice_gets_a_second_number_and_reconcile_lists_the_first(self):
        invoice = self.erp.draft(3, 1)
        copy_database("first", "backup")
        self.erp.post(invoice)
        copy_database("backup", "first")
        self.erp.post(invoice)
        self.erp.settle()
        self.assert_books([SECOND])
        with tempfile.NamedTemporaryFile("w", suffix=".csv") as listed:
            print("number", *self.erp.numbers(), sep="\n", file=listed, flush=True)
            command = [*json.loads(os.environ["FOLIO_COMMAND"]), "reconcile", self.prefix, listed.name, "--period", str(YEAR)]
            report = json.loads(subprocess.run(command, capture_output=True).stdout)
        self.assertEqual([(one["kind"], one["first_full_number"]) for one in report["findings"]], [("absent", FIRST)])

    def test_a_commit_whose_response_is_lost_is_confirmed_by_the_job(self):
        def commit_and_fail(transaction):
            transaction.connection.commit()
            raise psycopg2.OperationalError("the connection was lost")

        invoice = self.erp.draft(3, 1)
        with mock.patch("trytond.cache.Cache.commit", commit_and_fail), self.assertLogs("folio_numbers"):
            self.assertRaises(psycopg2.OperationalError, self.erp.post, invoice)
        self.assert_books([FIRST], {FIRST: "issued"})
        self.erp.settle()
        self.assert_books([FIRST])

    def test_a_database_error_that_was_caught_is_a_rollback(self):
        invoice = self.erp.draft(3, 1)
        with self.assertRaises(psycopg2.errors.InFailedSqlTransaction), self.erp.transaction() as transaction:
            self.erp.post_uncommitted(invoice)
            self.assertRaises(psycopg2.DataError, transaction.connection.cursor().execute, "SELECT 1 / 0")
        self.assert_books([], {FIRST: "released"})

    def test_the_job_leaves_the_number_of_a_running_transaction(self):
        invoice = self.erp.draft(3, 1)
        with self.erp.transaction():
            self.erp.post_uncommitted(invoice)
            self.erp.settle()
        self.assert_books([FIRST])

    def test_the_forms_have_the_field_and_the_job_is_scheduled(self):
        with self.erp.transaction():
            for name in ("ir.sequence", "ir.sequence.strict"):
                self.assertIn("folio_prefix", self.erp.pool.get(name).fields_view_get(view_type="form")["arch"])
            (job,) = self.erp.pool.get("ir.cron").search([("method", "=", "sequence_folio.number|settle")])
            with self.assertNoLogs("trytond.modules.sequence_folio"):
                job.run_once()

    def test_a_sequence_without_a_prefix_counts_in_tryton(self):
        self.erp.use(None)
        self.erp.post(self.erp.draft(3, 1))
        self.assert_books(["1"])


unittest.main()
