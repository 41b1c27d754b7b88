import logging

from folio_numbers import FolioError
from sql.functions import CurrentTimestamp
from trytond import backend
from trytond.exceptions import UserError
from trytond.model import ModelSQL, Unique, fields
from trytond.pool import Pool, PoolMeta
from trytond.transaction import Transaction

from .transaction import FolioDataManager, transactions_of

logger = logging.getLogger(__name__)


class FolioSequenceMixin:
    __slots__ = ()
    folio_prefix = fields.Char("Folio Sequence", help="Takes the whole number from this sequence in Folio.")

    def get(self, _lock=False):
        # As in Tryton's own `get`, a user needs no access to the sequence.
        with Transaction().set_context(_check_access=False):
            prefix = self.__class__(self.id).folio_prefix
        if not prefix:
            return super().get(_lock=_lock)
        # Keep Tryton's lock. Otherwise an invoice of 12 October could be numbered in the middle of a batch of 9 October.
        # That batch would fail, and its numbers would be gaps.
        if _lock or self._strict:
            self.lock()
        return Pool().get("sequence_folio.number").draw(prefix)


class Sequence(FolioSequenceMixin, metaclass=PoolMeta):
    __name__ = "ir.sequence"


class SequenceStrict(FolioSequenceMixin, metaclass=PoolMeta):
    __name__ = "ir.sequence.strict"


class SavedNumber(ModelSQL):
    "Saved Folio Number"
    # A row commits together with its document, so the settling job needn't know which model has the number.
    __name__ = "sequence_folio.number"
    prefix = fields.Char("Folio Sequence", required=True)
    number = fields.Char("Number", required=True)

    @classmethod
    def __setup__(cls):
        super().__setup__()
        table = cls.__table__()
        # Tryton's documents have no unique index on their numbers.
        cls._sql_constraints += [("number_unique", Unique(table, table.prefix, table.number), "The number is in use.")]

    @classmethod
    def draw(cls, prefix):
        transaction, table = Transaction(), cls.__table__()
        cursor = transaction.connection.cursor()
        # The driver only sends BEGIN with a statement, and `look_up` must see that this transaction is running.
        cursor.execute("SELECT 1")
        draws = transaction.join(FolioDataManager(transaction)).draws
        try:
            number = draws.next(prefix, document_date=transaction.context.get("date")).full_number
        except FolioError as error:
            raise UserError(f'Folio issued no number for "{prefix}".', error.message) from error
        # `create` would empty Tryton's record cache after each number.
        columns = [table.prefix, table.number, table.create_uid, table.create_date]
        cursor.execute(*table.insert(columns, [[prefix, number, transaction.user, CurrentTimestamp()]]))
        return number

    @classmethod
    def settle(cls, **options):
        """Confirms or voids the numbers that crashes left. `options` are those of `FolioTransactions.settle`."""
        transaction = Transaction()
        with transaction.set_context(active_test=False):
            sequences = [one for name in ("ir.sequence", "ir.sequence.strict") for one in Pool().get(name).search([])]
        for prefix in sorted({one.folio_prefix for one in sequences if one.folio_prefix}):
            try:
                settled = transactions_of(transaction).settle(prefix, cls.look_up, **options)
            except FolioError as error:
                logger.error("%s wasn't settled: %s", prefix, error)
                continue
            for number in settled.voided:
                verb = "would be" if options.get("dry_run") else "was"
                # By default, Tryton only logs errors.
                logger.error("%s of %s %s voided, because no document has it", number.full_number, prefix, verb)
            for problem in settled.problems:
                logger.error("%s", problem.message)

    @classmethod
    def look_up(cls, number):
        # Check this first. A transaction that ends between the two checks has then saved its row.
        is_running = cls._may_be_running(number)
        # The job's own transaction doesn't see rows that were committed after it began.
        with Transaction().new_transaction(readonly=True):
            if cls.search([("prefix", "=", number.prefix), ("number", "=", number.full_number)]):
                return "saved"
        return "pending" if is_running else "abandoned"

    @staticmethod
    def _may_be_running(number):
        """Whether a transaction that began before the draw is still open. The extra minute allows for clock skew."""
        if backend.name != "postgresql":
            return False
        cursor = Transaction().connection.cursor()
        cursor.execute("SELECT pg_stat_clear_snapshot()")
        cursor.execute(
            """SELECT 1 FROM pg_stat_activity
            WHERE datname = current_database() AND backend_type = 'client backend' AND pid <> pg_backend_pid()
                AND xact_start < %s::timestamptz + interval '1 minute'""",
            [number.generated_at],
        )
        return cursor.fetchone() is not None


class Cron(metaclass=PoolMeta):
    __name__ = "ir.cron"

    @classmethod
    def __setup__(cls):
        super().__setup__()
        cls.method.selection.append(("sequence_folio.number|settle", "Settle Folio Numbers"))
