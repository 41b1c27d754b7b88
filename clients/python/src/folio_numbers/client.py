"""Folio for threads."""

from __future__ import annotations

import concurrent.futures
import threading
import time
from types import TracebackType
from typing import TYPE_CHECKING, Any, Callable, Iterator, Optional, Sequence, Type

import grpc

from . import calls, options, records, tokens
from .base import BaseClient, Invocation
from .draws import DrawRouter
from .errors import FolioError
from .importing import Importing
from .plain_calls import PlainCalls
from .reading import EventReading, Item, Reading, RecordReading

if TYPE_CHECKING:
    from typing_extensions import Unpack


class FolioClient(PlainCalls, BaseClient):
    """Folio over gRPC. Threads may share one; close it, or use it in a `with` statement.

    Every call raises FolioError only, after the retries that are safe for it: reads and draws with an idempotency key
    are retried until the deadline. Other calls are retried only if they certainly weren't executed. options.py lists
    the keyword arguments of each call.
    """

    _transport = grpc
    _router = DrawRouter

    def import_numbers(
        self, prefix: str, numbers: Sequence[options.OldNumber], *, reason: str, **given: Unpack[options.ImportOptions]
    ) -> records.ImportedNumbers:
        """Imports numbers that another system issued (operators), ascending. Their series continue after them.

        A long list is sent in several calls. After a failure, send the whole list again: nothing is imported twice.
        """
        importing = Importing(prefix, numbers, reason, given)
        try:
            while (call := importing.next_call()) is not None:
                importing.take(self._run(call))
        except FolioError as error:
            raise importing.failure(error) from error
        return importing.result()

    def export_records(self, prefix: str, **given: Unpack[options.ExportOptions]) -> Iterator[str]:
        """Every record of a sequence up to now, as JSON, oldest first.

        Written one per line, they are a file that `folio verify` checks.
        """
        return self._follow(RecordReading(prefix, given))

    def events(self, **given: Unpack[options.EventsOptions]) -> Iterator[records.Event]:
        """Yields past events, oldest first, and then new ones as they happen.

        If a node fails, it continues on another: no event is missed or repeated.
        """
        return self._follow(EventReading(given))

    def close(self) -> None:
        """Closes the connections. Calls in flight fail."""
        for connection in self._connections.close():
            connection.channel.close()

    def __enter__(self) -> FolioClient:
        return self

    def __exit__(
        self,
        kind: Optional[Type[BaseException]],
        error: Optional[BaseException],
        traceback: Optional[TracebackType],
    ) -> None:
        self.close()

    def _follow(self, reading: Reading[Item]) -> Iterator[Item]:
        """Reads a stream, and resumes on another node whenever the current one fails."""
        while not reading.is_over:
            stream, response = self._run(reading.call(), _opened)
            try:
                while response is not None:
                    yield from reading.items(response)
                    response = next(stream, None)
            except grpc.RpcError:
                # The node failed: continue with another.
                pass
            finally:
                stream.cancel()
            time.sleep(reading.pause_seconds())

    def _run(
        self, call: calls.Call[calls.Result], ask: Callable[[Invocation[calls.Result], Any], Any] = Invocation.send
    ) -> calls.Result:
        attempts = self._attempts(call)
        authorization = tokens.authorization(self._token, attempts.seconds_left())
        if not call.is_draw:
            return self._try_nodes(self._begin(call, attempts, authorization), ask)
        place = self._window.enter(call.request.prefix, attempts, concurrent.futures.Future)
        try:
            self._window.wait(place)
            place.require_admitted(call.request_id)
            return self._try_nodes(self._begin(call, attempts, authorization, place), ask)
        finally:
            self._window.leave(place)

    def _try_nodes(
        self, invocation: Invocation[calls.Result], ask: Callable[[Invocation[calls.Result], Any], Any]
    ) -> calls.Result:
        while (connection := self._connections.acquire(invocation.address)) is not None:
            began, timeout_seconds = time.monotonic(), invocation.timeout_seconds()
            try:
                return invocation.succeeded(ask(invocation, connection))
            except grpc.RpcError as failure:
                pause_seconds = invocation.failed(failure, connection)
            except ValueError:
                # gRPC raises this if another thread has closed the channel.
                if not self._connections.is_closed:
                    raise
                break
            finally:
                for unused in self._connections.release(connection, began, timeout_seconds):
                    unused.channel.close()
            if not self._connections.is_closed:
                time.sleep(pause_seconds)
        raise invocation.closed()


def _opened(invocation: Invocation[Any], connection: Any) -> Any:
    """A stream and its first response, which a healthy node sends immediately."""
    stream = invocation.open(connection)
    # gRPC's deadline would limit the whole stream, not its first response.
    silence = threading.Timer(invocation.timeout_seconds() or threading.TIMEOUT_MAX, stream.cancel)
    silence.daemon = True
    silence.start()
    try:
        return stream, next(stream, None)
    finally:
        silence.cancel()
