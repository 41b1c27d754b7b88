"""Commit first, number afterwards, with Django 3.2 or later on PostgreSQL. docs/documents.md has the rules.

Put it in your app's models.py, and add the index and the trigger of number-afterwards.sql to its migration.
"""

import datetime
import logging
import os
import time
import uuid
from zoneinfo import ZoneInfo

from django.db import close_old_connections, connection, models, transaction
from django.db.models import Q
from django.utils import timezone
from folio_numbers import FolioClient, FolioError

ADDRESSES = ["127.0.0.1:9090", "127.0.0.1:9091", "127.0.0.1:9092"]
SEQUENCE_TIME_ZONE = ZoneInfo("UTC")

# It connects on first use, so it is safe in servers that fork.
folio = FolioClient(ADDRESSES, api_key=os.environ.get("FOLIO_API_KEY"), deadline_ms=3000)
logger = logging.getLogger(__name__)


class Invoice(models.Model):
    # Not an auto-increment key: after a restore, the database would give that to another invoice.
    id = models.UUIDField(primary_key=True, default=uuid.uuid4, editable=False)
    prefix = models.TextField(default="INV")
    # None: a draft.
    final_at = models.DateTimeField(null=True, editable=False)
    # None: the day on which it is numbered. Leave it None in a chronological sequence.
    dated = models.DateField(null=True, blank=True)
    number = models.TextField(null=True, editable=False)

    class Meta:
        db_table = "invoices"
        unique_together = [("prefix", "number")]


def finalise(invoice):
    """Call it in your transaction. After the commit, `invoice.refresh_from_db()` loads the number, if it has one."""

    def after_commit():
        try:
            number_invoice(invoice.id)
        except Exception:
            # The invoice is saved, so the request must not fail.
            logger.exception("invoice %s is left to the timer", invoice.id)

    invoice.final_at = timezone.now()
    invoice.save(update_fields=["final_at"])
    transaction.on_commit(after_commit)


def number_invoice(invoice_id):
    """Numbers a committed invoice. It is safe to repeat."""
    # A durable block fails inside another transaction, which would see an invoice that can still roll back.
    with transaction.atomic(durable=True):
        invoice = Invoice.objects.get(id=invoice_id, final_at__isnull=False)
    if invoice.number is not None:
        return invoice.number

    date = invoice.dated or datetime.datetime.now(SEQUENCE_TIME_ZONE).date()
    drawn = folio.next(invoice.prefix, document_ref=invoice.id, document_date=date)
    # A retry on a later day gets the first draw's date.
    number, date = drawn.full_number, drawn.document_date or date

    row = Invoice.objects.filter(Q(number=None) | Q(number=number), Q(dated=None) | Q(dated=date), id=invoice.id)
    with transaction.atomic(), connection.cursor() as cursor:
        # A row that another transaction holds must not stop the timer.
        cursor.execute("SET LOCAL lock_timeout = '1s'")
        if row.update(number=number, dated=date) == 0:
            raise RuntimeError(f"invoice {invoice.id} was changed after it drew {number}, dated {date}")
    return number


def number_waiting():
    """Numbers the invoices that a crash or an outage left waiting. Several processes may run it at once."""
    waiting = Invoice.objects.filter(number=None, final_at__isnull=False).order_by("dated", "final_at")
    for invoice_id in waiting.values_list("id", flat=True):
        try:
            number_invoice(invoice_id)
        except Exception as error:
            # Folio is down, so each of the others would only wait for its deadline too.
            if isinstance(error, FolioError) and error.code in ("NOT_EXECUTED", "OUTCOME_UNKNOWN"):
                raise
            logger.exception("invoice %s is still waiting", invoice_id)


def run_timer():
    """Run it in a management command, or have your scheduler call `number_waiting` instead."""
    while True:
        try:
            close_old_connections()
            number_waiting()
        except Exception:
            logger.exception("the waiting invoices couldn't be numbered")
        time.sleep(5)
