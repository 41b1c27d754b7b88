"""Commit first, number afterwards, with Django 3.2 or later on PostgreSQL. docs/documents.md has the rules.

Put it in your app's models.py. Add the index invoices_waiting of number-afterwards.sql to its migration, and the SQL
that `folio table guard invoices --free ''` prints to the next one.
Give the database `"OPTIONS": {"connect_timeout": 10}` in your settings.
This timer numbers one invoice at a time. `folio number-rows` is faster: docs/number-rows.md.
"""

import logging
import os
import socket
import threading
import time
import uuid
from contextlib import contextmanager

from django.db import connection, models, transaction
from django.db.models import Q
from django.utils import timezone
from folio_numbers import FolioClient, FolioError

ADDRESSES = ["127.0.0.1:9090", "127.0.0.1:9091", "127.0.0.1:9092"]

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
    # Set it if you cancel the invoice by voiding its number.
    voided_at = models.DateTimeField(null=True, editable=False)

    class Meta:
        db_table = "invoices"
        unique_together = [("prefix", "number")]


def finalise(invoice):
    """Saves the invoice as final, in your transaction. After the commit, `refresh_from_db()` loads its number."""

    def after_commit():
        try:
            number_invoice(invoice.id)
        except Exception:
            # The invoice is saved, so the request must not fail.
            logger.exception("invoice %s is left to the timer", invoice.id)

    invoice.final_at = timezone.now()
    invoice.save()
    transaction.on_commit(after_commit)


def number_invoice(invoice_id):
    """Numbers a committed invoice. It is safe to repeat."""
    # A durable block fails inside another transaction, which would see an invoice that can still roll back.
    with transaction.atomic(durable=True):
        # Without final_at, which psycopg 3 can only read if DateStyle is ISO.
        invoice = Invoice.objects.only("prefix", "dated", "number").get(id=invoice_id, final_at__isnull=False)
    if invoice.number is not None:
        return invoice.number

    # Every call for this id gets the same number and date. Folio chooses the date, unless the invoice has one.
    drawn = folio.next(invoice.prefix, document_ref=invoice.id, document_date=invoice.dated)
    number, date = drawn.full_number, drawn.dated

    row = Invoice.objects.filter(id=invoice.id, prefix=invoice.prefix)
    row = row.filter(Q(number=None) | Q(number=number), Q(dated=None) | Q(dated=date))
    with transaction.atomic(), connection.cursor() as cursor:
        # A row that another transaction holds must not stop the timer.
        cursor.execute("SET LOCAL lock_timeout = '1s'")
        if row.update(number=number, dated=date) == 0:
            raise RuntimeError(f"invoice {invoice.id} was changed after it drew {number}, dated {date}")
    return number


@contextmanager
def time_limit():
    """Breaks the connection after 10 s. After a failover it may never answer, and psycopg would wait for ever."""
    connection.ensure_connection()
    with socket.socket(fileno=socket.dup(connection.connection.fileno())) as link:
        alarm = threading.Timer(10, link.shutdown, [socket.SHUT_RDWR])
        alarm.start()
        try:
            yield
        finally:
            alarm.cancel()


def number_waiting():
    """Numbers the invoices that a crash or an outage left waiting. Several processes may run it at once."""
    waiting = Invoice.objects.filter(number=None, final_at__isnull=False).order_by("dated", "final_at")
    with time_limit():
        ids = list(waiting.values_list("id", flat=True))
    for invoice_id in ids:
        try:
            with time_limit():
                number_invoice(invoice_id)
        except Exception as error:
            # Folio is down, so each of the others would only wait for its deadline too.
            if isinstance(error, FolioError) and error.code in ("NOT_EXECUTED", "OUTCOME_UNKNOWN"):
                raise
            logger.error("invoice %s is still waiting: %s", invoice_id, str(error).replace("\n", " "))


def run_timer():
    """Run it in a management command, or have your scheduler call `number_waiting` instead."""
    while True:
        try:
            connection.close()
            number_waiting()
        except Exception:
            logger.exception("the waiting invoices couldn't be numbered")
        time.sleep(5)
