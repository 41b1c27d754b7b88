"""Numbers that follow a database transaction, for threads."""

from __future__ import annotations

from contextlib import contextmanager
from datetime import datetime
from typing import TYPE_CHECKING, Any, Callable, Collection, ContextManager, Iterator, Optional, Union

from .. import options
from ..client import FolioClient
from ..records import DrawnNumber
from .attempt import Attempt
from .caller import Caller, NumberProblem, run_blocking
from .replays import ReplayReason
from .settling import NumberFate, Settlement, SettlingJob, UnsettledNumber

if TYPE_CHECKING:
    from typing_extensions import Unpack


class Draws:
    """The draws of one attempt of one transaction. Threads may share it.

    Only `next` raises an error if Folio fails. The other methods report each affected number to `on_problem`.
    """

    def __init__(self, attempt: Any) -> None:
        """Get one from `run` or `begin`."""
        self._attempt: Attempt = attempt
        #: In `run`, the value of the transaction's context manager, such as a connection.
        self.transaction: Any = None

    def next(self, prefix: str, *, accept: Collection[ReplayReason] = (), **given: Unpack[options.DrawOptions]) -> DrawnNumber:
        """Draws a number. Without a `document_ref` it belongs to this attempt, and a rollback releases it. With one,
        it stays with that document.

        Raises:
            ReplayError: if the document's number was drawn earlier in this transaction, is already confirmed, or has
                another date, unless `accept` lists that reason
        """
        return run_blocking(self._attempt.next(prefix, accept, given))

    def discard(self, number: DrawnNumber) -> None:
        """Gives up a number that won't be saved, because its savepoint was rolled back."""
        run_blocking(self._attempt.discard(number))

    def committing(self) -> None:
        """Call it before COMMIT. A COMMIT that fails may have happened, so `rolled_back` then releases nothing."""
        self._attempt.committing()

    def committed(self) -> None:
        """Confirms the numbers. Call it after the outermost transaction has committed."""
        run_blocking(self._attempt.committed())

    def rolled_back(self) -> None:
        """Releases the attempt's numbers, or leaves them to the settling job if `committing` was called. It does
        nothing once the attempt has ended.
        """
        run_blocking(self._attempt.rolled_back())

    def commit_rejected(self) -> None:
        """Releases the attempt's numbers. Call it only if the database itself answered COMMIT with a rollback."""
        run_blocking(self._attempt.rolled_back(is_certain=True))


class FolioTransactions:
    """Ties draws to the transactions of one database. Keep one for the whole program."""

    def __init__(
        self,
        folio: FolioClient,
        client_id: str,
        *,
        on_problem: Optional[Callable[[NumberProblem], object]] = None,
        deadline_ms: Optional[float] = None,
        is_saved: Optional[Callable[[DrawnNumber], bool]] = None,
    ) -> None:
        """
        Args:
            client_id: names the database. No other database may use it, because `settle` would void its numbers.
            on_problem: gets each number that couldn't be confirmed or released. By default it is logged.
            deadline_ms: for each call to Folio or to `is_saved`. Default: the client's.
            is_saved: says whether a committed row has a rolled-back number, which is then confirmed instead of
                released. It runs in a new thread, and needs its own connection, outside the application's pool.
        """
        self._caller = Caller(folio, client_id, on_problem, deadline_ms, is_saved=is_saved, is_async=False)

    @contextmanager
    def run(self, transaction: ContextManager[Any]) -> Iterator[Draws]:
        """Runs a `with` block in a transaction, and confirms or releases its numbers afterwards.

        Args:
            transaction: a context manager that commits on exit, and rolls back on an exception. It must be the
                outermost one, because the end of a savepoint isn't a commit.
        """
        attempt = Attempt(self._caller)
        draws = Draws(attempt)
        body_error = None
        try:
            with transaction as draws.transaction:
                try:
                    yield draws
                except BaseException as error:
                    body_error = error
                    raise
                finally:
                    # Also after an error: a draw that arrived after the ROLLBACK could be saved outside the transaction.
                    attempt.committing()
        except BaseException as error:
            run_blocking(attempt.failed(error, body_error))
            raise
        run_blocking(attempt.succeeded(body_error))

    def begin(self) -> Draws:
        """For a framework that runs the commit itself: call the methods of `Draws` from its hooks."""
        return Draws(Attempt(self._caller))

    def settle(
        self,
        prefix: str,
        look_up: Callable[[UnsettledNumber], NumberFate],
        *,
        drawn_before: Union[str, datetime, None] = None,
        drawn_since: Union[str, datetime, None] = None,
        dry_run: bool = False,
    ) -> Settlement:
        """Confirms or voids the numbers that this database drew and never confirmed. Run it regularly.

        Args:
            prefix: a sequence, or a pattern such as "*:INV"
            look_up: says whether a number is "saved", "abandoned" or "pending". It is called again after a void.
            drawn_before: an hour ago by default
        """
        return run_blocking(SettlingJob(self._caller, look_up, dry_run).run(prefix, drawn_since, drawn_before))
