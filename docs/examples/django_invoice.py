"""An invoice that gets its number when it is finalised. Put it in your app's models.py."""

import datetime
import uuid

from django.db import models, transaction
from folio_numbers import FolioClient

# It connects on first use, so it is safe in servers that fork.
folio = FolioClient(["127.0.0.1:9090", "127.0.0.1:9091", "127.0.0.1:9092"])


class Invoice(models.Model):
    # Not an auto-increment key: after a restore, the database would give that to another invoice.
    id = models.UUIDField(primary_key=True, default=uuid.uuid4, editable=False)
    dated = models.DateField(default=datetime.date.today)
    amount = models.DecimalField(max_digits=12, decimal_places=2)
    number = models.CharField(max_length=50, unique=True, null=True, editable=False)


def finalise(invoice_id):
    """Gives a committed draft its number. After an error, call it again."""
    with transaction.atomic():
        # The lock makes a second click wait for the first.
        invoice = Invoice.objects.select_for_update().get(id=invoice_id)
        if invoice.number is None:
            # Here: bookings, stock, and all else that can fail.
            drawn = folio.next("INV", document_ref=invoice.id, document_date=invoice.dated)
            invoice.number = drawn.full_number
            invoice.save(update_fields=["number"])
        return invoice.number
