"""Runs docs/examples/django_invoice.py, which django.slow.test.ts has installed as the app `shop`. libpq reads PGHOST and so on."""

import datetime
import os
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from unittest import mock

import django
from django.conf import settings
from django.db import DataError, IntegrityError, InternalError, OperationalError, connection, transaction
from django.http import HttpResponse
from django.test import Client
from django.urls import path
from folio_numbers import ReplayError

database = {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"], "ATOMIC_REQUESTS": True}
settings.configure(
    INSTALLED_APPS=["shop"], DATABASES={"default": database}, ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"], SECRET_KEY="test"
)
django.setup()

from shop.models import Invoice, atomic_with_numbers, finalise, folio, query, sell, settle

with connection.schema_editor() as editor:
    editor.create_model(Invoice)

TOMORROW = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days=1)
#: The sequence restarts daily, so each test has its own series.
days = (datetime.date.today() - datetime.timedelta(days=count) for count in range(100, 0, -2))


class Refused(Exception):
    pass


def view(request):
    request.META["work"]()
    return HttpResponse()


urlpatterns = [path("", view)]


def in_request(work):
    Client().get("/", work=work)


def on_other_connection(work, *arguments):
    with closing(connection):
        return work(*arguments)


class Recipe(unittest.TestCase):
    def setUp(self):
        self.day = next(days)
        self.addCleanup(settle, drawn_before=TOMORROW)
        self.addCleanup(Invoice.objects.all().delete)

    def draft(self):
        return Invoice.objects.create(amount=1, dated=self.day).id

    def save(self, draw):
        Invoice.objects.create(amount=1, dated=self.day, number=draw("INV", document_date=self.day))

    def assert_books(self, saved, states):
        """`saved` has the counters in the database, and `states` the state of each counter in Folio."""
        numbers = Invoice.objects.exclude(number=None).values_list("number", flat=True)
        self.assertEqual(sorted(int(number.rpartition("-")[2]) for number in numbers), saved)
        ranges = [(one, "issued") for one in folio.unconfirmed("INV", drawn_before=TOMORROW).numbers]
        ranges += [(one, one.state) for one in folio.gaps("INV").gaps]
        period = self.day.isoformat()
        (series,) = (one for one in folio.validate(prefix="INV").series if one.period == period)
        found = ["confirmed"] * series.last_counter
        for one, state in ranges:
            if one.period == period:
                found[one.first_counter - 1 : one.last_counter] = [state] * one.count
        self.assertEqual(" ".join(found), states)

    def test_a_draft_keeps_its_number_after_a_rollback_and_a_double_click(self):
        first = self.draft()
        connection.cursor().execute("ALTER TABLE shop_invoice ADD CONSTRAINT broken CHECK (number IS NULL)")
        self.assertRaises(IntegrityError, finalise, first)
        connection.cursor().execute("ALTER TABLE shop_invoice DROP CONSTRAINT broken")
        with ThreadPoolExecutor() as clicks:
            self.assertEqual(len(set(clicks.map(on_other_connection, [finalise] * 3, [self.draft()] * 3))), 1)
        self.assertEqual(len(settle(drawn_before=TOMORROW).pending), 1)
        self.assert_books([2], "issued confirmed")
        finalise(first)
        self.assert_books([1, 2], "confirmed confirmed")

    def test_a_draft_that_was_redated_is_stopped_and_one_that_was_deleted_is_voided(self):
        draft = self.draft()
        with suppress(Refused), transaction.atomic():
            finalise(draft)
            raise Refused
        Invoice.objects.update(dated=self.day + datetime.timedelta(days=1))
        self.assertRaisesRegex(ReplayError, "other_date", finalise, draft)
        Invoice.objects.all().delete()
        settle(drawn_before=TOMORROW)
        self.assert_books([], "void")

    def test_a_draft_that_a_restore_brought_back_is_stopped(self):
        draft = self.draft()
        finalise(draft)
        Invoice.objects.update(number=None)
        self.assertRaisesRegex(ReplayError, "confirmed", finalise, draft)

    def test_a_rollback_releases_the_number_for_the_next_sale(self):
        self.assertRaises(IntegrityError, sell, None, self.day)
        self.assert_books([], "released")
        sell(1, self.day)
        self.assert_books([1], "confirmed")

    def test_a_rollback_after_the_insert_releases_the_number(self):
        with suppress(Refused), atomic_with_numbers() as draw:
            self.save(draw)
            raise Refused
        self.assert_books([], "released")

    def test_the_series_goes_on_after_a_rolled_back_invoice_is_saved_again(self):
        with suppress(Refused), atomic_with_numbers() as draw:
            stale = Invoice.objects.create(amount=1, number=draw("INV", document_date=self.day))
            raise Refused
        stale.save()
        with self.assertLogs("folio_numbers", "ERROR"):
            self.assertRaises(IntegrityError, sell, 1, self.day)
        sell(1, self.day)
        self.assert_books([1, 2], "confirmed confirmed")

    def test_under_atomic_requests_the_number_is_confirmed_after_the_request(self):
        def work():
            sell(1, self.day)
            self.assert_books([1], "issued")

        in_request(work)
        self.assert_books([1], "confirmed")

    def test_a_request_that_fails_inside_the_block_releases_the_number(self):
        with self.assertLogs("django.request"):
            self.assertRaises(IntegrityError, in_request, lambda: sell(None, self.day))
        self.assert_books([], "released")

    def test_a_request_that_fails_after_the_block_leaves_the_number_for_the_job(self):
        def work():
            sell(1, self.day)
            raise Refused

        with self.assertLogs("django.request"):
            self.assertRaises(Refused, in_request, work)
        self.assert_books([], "issued")
        settle(drawn_before=TOMORROW)
        self.assert_books([], "void")

    def test_the_number_of_a_savepoint_that_is_rolled_back_is_released(self):
        with atomic_with_numbers() as draw:
            self.save(draw)
            with suppress(Refused), transaction.atomic():
                self.save(draw)
                raise Refused
            self.save(draw)
        self.assert_books([1, 3], "confirmed released confirmed")
        self.assertRaises(RuntimeError, draw, "INV")

    def test_a_block_that_is_marked_for_rollback_releases_the_number(self):
        with atomic_with_numbers() as draw:
            self.save(draw)
            transaction.set_rollback(True)
        self.assert_books([], "released")

    def test_a_database_error_that_was_caught_is_a_rollback(self):
        with self.assertRaises(InternalError), atomic_with_numbers() as draw:
            self.save(draw)
            self.assertRaises(DataError, query, "SELECT 1 / 0")
        self.assert_books([], "released")

    def test_a_commit_whose_response_is_lost_is_confirmed_by_the_job(self):
        def commit_and_fail():
            connection.connection.commit()
            raise OperationalError("the connection was lost")

        with mock.patch.object(connection, "commit", commit_and_fail), self.assertLogs("folio_numbers"):
            self.assertRaises(OperationalError, sell, 1, self.day)
        self.assert_books([1], "issued")
        settle(drawn_before=TOMORROW)
        self.assert_books([1], "confirmed")

    def test_the_job_leaves_the_number_of_a_running_transaction(self):
        with atomic_with_numbers() as draw, ThreadPoolExecutor() as job:
            number = draw("INV", document_date=self.day)
            settled = job.submit(on_other_connection, lambda: settle(drawn_before=TOMORROW)).result()
            self.assertEqual([one.full_number for one in settled.pending], [number])
            Invoice.objects.create(amount=1, number=number)
        self.assert_books([1], "confirmed")


try:
    unittest.main()
finally:
    folio.close()
