"""Connects Folio's draws to Tryton's transactions."""

import functools

from folio_numbers import FolioClient, FolioTransactions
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
    return FolioTransactions(_client(), f"{_setting('client_id')}/{transaction.database.name}")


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
