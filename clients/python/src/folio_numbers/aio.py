"""Folio for asyncio."""

from __future__ import annotations

import asyncio
import time
from types import TracebackType
from typing import TYPE_CHECKING, Any, AsyncIterator, Callable, Optional, Sequence, Type

import grpc
import grpc.aio

from . import calls, options, records
from .base import BaseClient, Course
from .draws import AsyncDraws
from .errors import FolioError
from .importing import Importing
from .plain_calls import AsyncPlainCalls
from .reading import EventReading, Item, Reading, RecordReading

if TYPE_CHECKING:
    from typing_extensions import Unpack


class AsyncFolioClient(AsyncPlainCalls, BaseClient):
    """Folio over gRPC, for asyncio; close it, or use it in an `async with` statement.

    Every call raises FolioError only, after the retries that are safe for it: reads and draws with an idempotency key
    are repeated until the deadline; resets, changes and draws without a key only where a node said, or the connection
    shows, that they were not executed. options.py lists the keyword arguments of each call.
    """

    _transport = grpc.aio
    _draws = AsyncDraws

    async def import_numbers(
        self, prefix: str, numbers: Sequence[options.OldNumber], *, reason: str, **given: Unpack[options.ImportOptions]
    ) -> records.ImportedNumbers:
        """Takes over numbers that another system issued (administrators), ascending; their series count on behind them.

        A list of any length is sent in several calls. Whatever fails, send all of it again: nothing is taken over twice.
        """
        importing = Importing(prefix, numbers, reason, given)
        try:
            while (call := importing.next_call()) is not None:
                importing.take(await self._run(call))
        except FolioError as error:
            raise importing.failure(error) from error
        return importing.result()

    def export_records(self, prefix: str, **given: Unpack[options.ExportOptions]) -> AsyncIterator[str]:
        """Every record of a sequence up to now, as JSON, oldest first.

        A line each, they are a file that `folio verify` checks.
        """
        return self._follow(RecordReading(prefix, given))

    def events(self, **given: Unpack[options.EventsOptions]) -> AsyncIterator[records.Event]:
        """What happened to the sequences, oldest first, and then whatever happens, without an end.

        When a node fails, the next one goes on: no event is missed, and none comes twice.
        """
        return self._follow(EventReading(given))

    async def close(self) -> None:
        """Ends the connections; calls under way fail."""
        connections = self._connections.close()
        await asyncio.gather(*(connection.stub.GetNext.close() for connection in connections))
        for connection in connections:
            await connection.channel.close()

    async def __aenter__(self) -> AsyncFolioClient:
        return self

    async def __aexit__(
        self,
        kind: Optional[Type[BaseException]],
        error: Optional[BaseException],
        traceback: Optional[TracebackType],
    ) -> None:
        await self.close()

    async def _follow(self, reading: Reading[Item]) -> AsyncIterator[Item]:
        """Reads a stream at one node after the other, however often it breaks off."""
        while not reading.is_over:
            stream, response = await self._run(reading.call(), _opened)
            try:
                while response is not grpc.aio.EOF:
                    for item in reading.items(response):
                        yield item
                    answered = await _settled(stream.read())
                    if answered.cancelled():
                        break
                    response = answered.result()
            except grpc.RpcError:
                # The node failed: continue with another.
                pass
            finally:
                stream.cancel()
            await asyncio.sleep(reading.pause_seconds())

    async def _run(
        self, call: calls.Call[calls.Result], ask: Callable[[Course[calls.Result], Any], Any] = Course.send
    ) -> calls.Result:
        course = self._begin(call)
        while (connection := self._connections.acquire(course.address)) is not None:
            began, timeout_seconds = time.monotonic(), course.timeout_seconds()
            try:
                answered = await _settled(ask(course, connection.stub))
            finally:
                for unused in self._connections.release(connection, began, timeout_seconds):
                    await unused.channel.close()
            if answered.cancelled():
                raise course.closed(under_way=True)
            try:
                return course.succeeded(answered.result())
            except grpc.RpcError as failure:
                pause_seconds = course.failed(failure, connection)
            if not self._connections.is_closed:
                await asyncio.sleep(pause_seconds)
        raise course.closed()


async def _settled(call: Any) -> asyncio.Future[Any]:
    """Waits for a call to end, in whatever way.

    gRPC has one exception for a cancelled task and for a channel that was closed. Here only the first one
    raises it; the second one is seen in what is returned.
    """
    answered: asyncio.Future[Any] = asyncio.ensure_future(call)
    try:
        await asyncio.wait([answered])
    except asyncio.CancelledError:
        answered.cancel()
        raise
    return answered


async def _opened(course: Course[Any], stub: Any) -> Any:
    """A stream and its first response, which comes at once where a node can serve."""
    stream = course.open(stub)
    try:
        # gRPC has a limit for a whole stream only.
        return stream, await asyncio.wait_for(stream.read(), course.timeout_seconds())
    except asyncio.TimeoutError as late:
        stream.cancel()
        nothing = grpc.aio.Metadata()
        sentence = "nothing was heard in time"
        raise grpc.aio.AioRpcError(grpc.StatusCode.DEADLINE_EXCEEDED, nothing, nothing, sentence) from late
