"""Invoices whose numbers follow Django's transactions, on PostgreSQL. Put it in your app's models.py."""

import datetime
import uuid
from contextlib import closing, contextmanager

from django.db import connection, models, transaction
from folio_numbers import FolioClient, FolioTransactions


def is_saved(number):
    # This runs in a new thread, for which Django opens another connection. If you use Django's connection pool, query
    # a second alias of the database that has none.
    with closing(connection):
        return Invoice.objects.filter(number=number.full_number).exists()


# It connects on first use, so it is safe in servers that fork.
folio = FolioClient(["127.0.0.1:9090", "127.0.0.1:9091", "127.0.0.1:9092"])
# The name belongs to this database. No other one may use it.
transactions = FolioTransactions(folio, "shop", deadline_ms=5000, is_saved=is_saved)


class Invoice(models.Model):
    # Not an auto-increment key: after a restore, the database would give that to another invoice.
    id = models.UUIDField(primary_key=True, default=uuid.uuid4, editable=False)
    dated = models.DateField(default=datetime.date.today)
    amount = models.DecimalField(max_digits=12, decimal_places=2)
    number = models.CharField(max_length=50, unique=True, null=True, editable=False)


def sell(amount, dated):
    """Creates an invoice with its number. A rollback releases the number."""
    with atomic_with_numbers() as draw:
        invoice = Invoice.objects.create(amount=amount, dated=dated, number=draw("INV", document_date=dated))
        # Here: bookings, stock, and all else that can fail.
        return invoice


def finalise(invoice_id):
    """Gives a committed draft its number, which stays with the draft after a rollback. After an error, call it again."""
    with atomic_with_numbers() as draw:
        # The lock makes a second click wait for the first.
        invoice = Invoice.objects.select_for_update().get(id=invoice_id)
        if invoice.number is None:
            # Here: bookings, stock, and all else that can fail.
            invoice.number = draw("INV", document_ref=invoice.id, document_date=invoice.dated)
            invoice.save(update_fields=["number"])
        return invoice.number


@contextmanager
def atomic_with_numbers():
    """Like `transaction.atomic()`, but yields a function that draws a number.

    Inside another `atomic()`, as under ATOMIC_REQUESTS, this block is only a savepoint. So the numbers are confirmed
    by `on_commit`, which waits for the real commit.
    """
    draws, unsaved, is_open = transactions.begin(), [], True

    def draw(prefix, **options):
        if not is_open:
            raise RuntimeError("draw() was called after its block")
        # Django only sends BEGIN with a statement, and `look_up` must see that this transaction is running.
        query("SELECT 1")
        number = draws.next(prefix, **options)
        # If a savepoint around this draw is rolled back, Django drops the callback, and the number stays in the list.
        unsaved.append(number)
        transaction.on_commit(lambda: unsaved.remove(number))
        return number.full_number

    def committed():
        for number in unsaved:
            draws.discard(number)
        draws.committed()

    try:
        with transaction.atomic():
            try:
                yield draw
                if transaction.get_rollback():
                    draws.rolled_back()
                    return
                # This fails if a database error was caught. PostgreSQL would silently answer COMMIT with a rollback.
                query("SELECT 1")
            except BaseException:
                draws.rolled_back()
                raise
            finally:
                is_open = False
            transaction.on_commit(committed)
    except BaseException:
        # If the error came from the COMMIT, that may have happened, so this leaves the numbers for `settle`.
        draws.committing()
        draws.rolled_back()
        raise


def settle(**options):
    """Settles the numbers that crashes left. Run it every hour, outside of a transaction, and alert on its `problems`."""
    return transactions.settle("INV", look_up, **options)


def look_up(number):
    # Check this first. A transaction that ends between the checks has then saved its row. The extra minute allows for
    # clock skew.
    running = """SELECT 1 FROM pg_stat_activity
        WHERE datname = current_database() AND backend_type = 'client backend' AND pid <> pg_backend_pid()
            AND xact_start < %s::timestamptz + interval '1 minute'"""
    is_running = query(running, number.generated_at)
    is_draft = Invoice.objects.filter(id=number.document_ref, number=None).exists()
    if Invoice.objects.filter(number=number.full_number).exists():
        return "saved"
    return "pending" if is_running or is_draft else "abandoned"


def query(sql, *parameters):
    with connection.cursor() as cursor:
        cursor.execute(sql, parameters)
        return cursor.fetchall()
