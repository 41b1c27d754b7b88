"""Runs docs/examples/django_invoice.py, which recipes.test.ts has installed as the app `shop`. libpq reads PGHOST and so on."""

import os
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

import django
from django.conf import settings
from django.db import IntegrityError, connection

database = {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}
settings.configure(INSTALLED_APPS=["shop"], DATABASES={"default": database})
django.setup()

from shop.models import Invoice, finalise, folio

with connection.schema_editor() as editor:
    editor.create_model(Invoice)

# A year that the other recipes don't use. A fixed one would become too old to draw for.
YEAR = time.gmtime().tm_year - 4


def draft():
    return Invoice.objects.create(amount=1, dated=f"{YEAR}-05-04").id


class Recipe(unittest.TestCase):
    def test_rollback_and_double_click(self):
        first = draft()
        connection.cursor().execute("ALTER TABLE shop_invoice ADD CONSTRAINT broken CHECK (number IS NULL)")
        with self.assertRaises(IntegrityError):
            finalise(first)
        connection.cursor().execute("ALTER TABLE shop_invoice DROP CONSTRAINT broken")
        self.assertIsNone(Invoice.objects.get(id=first).number)

        with ThreadPoolExecutor() as clicks:
            self.assertEqual(set(clicks.map(finalise, [draft()] * 3)), {f"INV{YEAR}-0002"})
        self.assertEqual(finalise(first), f"INV{YEAR}-0001")
        self.assertEqual(finalise(draft()), f"INV{YEAR}-0003")
        self.assertEqual(Invoice.objects.filter(number=None).count(), 0)


try:
    unittest.main()
finally:
    folio.close()
