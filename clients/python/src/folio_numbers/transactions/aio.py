"""Numbers that follow a database transaction, for asyncio. blocking.py describes each method."""

from __future__ import annotations

from contextlib import asynccontextmanager
from datetime import datetime
from typing import TYPE_CHECKING, Any, AsyncContextManager, AsyncIterator, Awaitable, Callable, Collection, Optional, Union

from .. import options
from ..aio import AsyncFolioClient
from ..records import DrawnNumber
from .attempt import Attempt
from .caller import Caller, NumberProblem
from .replays import ReplayReason
from .settling import NumberFate, Settlement, SettlingJob, UnsettledNumber

if TYPE_CHECKING:
    from typing_extensions import Unpack


class AsyncDraws:
    """`Draws` for asyncio. Await every method except `committing`."""

    def __init__(self, attempt: Any) -> None:
        """Get one from `run` or `begin`."""
        self._attempt: Attempt = attempt
        #: In `run`, the value of the transaction's context manager, such as a connection.
        self.transaction: Any = None

    async def next(
        self, prefix: str, *, accept: Collection[ReplayReason] = (), **given: Unpack[options.DrawOptions]
    ) -> DrawnNumber:
        return await self._attempt.next(prefix, accept, given)

    async def discard(self, number: DrawnNumber) -> None:
        await self._attempt.discard(number)

    def committing(self) -> None:
        self._attempt.committing()

    async def committed(self) -> None:
        await self._attempt.committed()

    async def rolled_back(self) -> None:
        await self._attempt.rolled_back()

    async def commit_rejected(self) -> None:
        await self._attempt.rolled_back(is_certain=True)


class AsyncFolioTransactions:
    """`FolioTransactions` for asyncio. `is_saved` is `async`, and `on_problem` and `look_up` may be."""

    def __init__(
        self,
        folio: AsyncFolioClient,
        client_id: str,
        *,
        on_problem: Optional[Callable[[NumberProblem], object]] = None,
        deadline_ms: Optional[float] = None,
        is_saved: Optional[Callable[[DrawnNumber], Awaitable[bool]]] = None,
    ) -> None:
        self._caller = Caller(folio, client_id, on_problem, deadline_ms, is_saved=is_saved, is_async=True)

    @asynccontextmanager
    async def run(self, transaction: AsyncContextManager[Any]) -> AsyncIterator[AsyncDraws]:
        attempt = Attempt(self._caller)
        draws = AsyncDraws(attempt)
        body_error = None
        try:
            async with transaction as draws.transaction:
                try:
                    yield draws
                except BaseException as error:
                    body_error = error
                    raise
                finally:
                    # Also after an error: a draw that arrived after the ROLLBACK could be saved outside the transaction.
                    attempt.committing()
        except BaseException as error:
            await attempt.failed(error, body_error)
            raise
        await attempt.succeeded(body_error)

    def begin(self) -> AsyncDraws:
        return AsyncDraws(Attempt(self._caller))

    async def settle(
        self,
        prefix: str,
        look_up: Callable[[UnsettledNumber], Union[NumberFate, Awaitable[NumberFate]]],
        *,
        drawn_before: Union[str, datetime, None] = None,
        drawn_since: Union[str, datetime, None] = None,
        dry_run: bool = False,
    ) -> Settlement:
        return await SettlingJob(self._caller, look_up, dry_run).run(prefix, drawn_since, drawn_before)
