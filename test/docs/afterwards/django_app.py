"""Runs docs/examples/number_afterwards.py, installed as the app `shop`: its timer with `timer`, or else these tests."""

import os
import sys
import unittest

import django
from django.conf import settings
from django.db import transaction
from django.utils import timezone

database = {
    "ENGINE": "django.db.backends.postgresql",
    "NAME": os.environ["PGDATABASE"],
    "OPTIONS": {"connect_timeout": 10},
}
settings.configure(INSTALLED_APPS=["shop"], DATABASES={"default": database}, USE_TZ=True)
django.setup()

from shop.models import Invoice, finalise, folio, number_invoice, run_timer


class Finalise(unittest.TestCase):
    def test_draws_after_the_outermost_commit(self):
        with transaction.atomic():
            invoice = Invoice.objects.create()
            with transaction.atomic():
                finalise(invoice)
            self.assertRaisesRegex(RuntimeError, "durable", number_invoice, invoice.id)
            self.assertIsNone(folio.find("INV", str(invoice.id)))
        invoice.refresh_from_db()
        self.assertRegex(invoice.number, "^INV")

    def test_a_rollback_draws_nothing(self):
        invoice = Invoice.objects.create()
        with transaction.atomic():
            finalise(invoice)
            transaction.set_rollback(True)
        self.assertIsNone(folio.find("INV", str(invoice.id)))

    def test_a_failed_draw_does_not_fail_the_request(self):
        invoice = Invoice.objects.create(dated="1999-01-01")
        with self.assertLogs("shop.models"), transaction.atomic():
            finalise(invoice)
        self.assertIsNotNone(Invoice.objects.get(id=invoice.id, number=None).final_at)

    def test_saves_the_last_edits(self):
        invoice = Invoice.objects.create()
        invoice.prefix = "EDITED"
        with transaction.atomic():
            finalise(invoice)
        invoice.refresh_from_db()
        self.assertEqual(invoice.prefix, "EDITED")
        self.assertRegex(invoice.number, "^EDITED")


if sys.argv[1:] == ["timer"]:
    run_timer()
else:
    unittest.main()
