"""Connects Folio's draws to Tryton's transactions."""

import functools
from contextlib import closing

from folio_numbers import FolioClient, FolioTransactions
from trytond import backend
from trytond.config import config
from trytond.exceptions import UserError


def _setting(name):
    value = config.get("folio", name, default="").strip()
    if not value:
        raise UserError(f'Set "{name}" in the section [folio] of the server\'s configuration file.')
    return value


@functools.cache
def _client():
    # It is created on first use, so it is safe in servers that fork.
    api_key, tls = config.get("folio", "api_key"), config.getboolean("folio", "tls", default=False)
    return FolioClient(_setting("addresses").split(","), api_key=api_key, tls=tls, deadline_ms=5000)


def transactions_of(transaction):
    """A server can have several databases, and each must only settle its own numbers."""
    database = transaction.database.name
    is_saved = functools.partial(_is_saved, database) if backend.name == "postgresql" else None
    return FolioTransactions(_client(), f"{_setting('client_id')}/{database}", is_saved=is_saved)


def _is_saved(database, number):
    # An installation on SQLite doesn't have this driver.
    import psycopg2

    # Tryton calls `tpc_abort` before it rolls back. Its connection still sees the row then, and its pool may be empty.
    with closing(psycopg2.connect(config.get("database", "uri"), dbname=database)) as connection:
        cursor = connection.cursor()
        cursor.execute("SELECT 1 FROM sequence_folio_number WHERE prefix = %s AND number = %s", [number.prefix, number.full_number])
        return cursor.fetchone() is not None


class FolioDataManager:
    """Takes part in Tryton's two-phase commit. A Tryton transaction goes on after a commit or a rollback, so each
    attempt gets its own draws.
    """

    def __init__(self, transaction):
        self._transactions = transactions_of(transaction)
        self.draws = self._transactions.begin()

    def __eq__(self, other):
        # This makes `Transaction.join` return the manager that has already joined.
        return isinstance(other, FolioDataManager)

    def tpc_begin(self, transaction):
        pass

    def commit(self, transaction):
        # After a database error that was caught, PostgreSQL would silently answer COMMIT with a rollback. This
        # statement fails instead, while the rollback is still certain.
        transaction.connection.cursor().execute("SELECT 1")

    def tpc_vote(self, transaction):
        self.draws.committing()

    def tpc_finish(self, transaction):
        self._end_attempt().committed()

    def tpc_abort(self, transaction):
        self._end_attempt().rolled_back()

    def _end_attempt(self):
        ended, self.draws = self.draws, self._transactions.begin()
        return ended
