"""Sends single draws to one node, on a stream or as unary calls. clients/README.md#streams explains the rules."""

from __future__ import annotations

import asyncio
import atexit
import concurrent.futures
import math
import threading
import time
from contextlib import contextmanager, suppress
from itertools import islice
from typing import Any, AsyncIterator, Callable, ContextManager, Iterator, Optional, Union, cast

import grpc

from .errors import FOLIO_ERROR_CODES, FolioError, FolioErrorCode
from .failover import is_late_turn
from .grpc_failure import FailedDraw, folio_error_of
from .stubs.sequentialid import sequential_id_pb2 as wire
from .stubs.sequentialid.sequential_id_pb2_grpc import SequentialIDServiceStub

#: With more draws than this in flight at a node, the client is busy and they share a stream.
UNARY_IN_FLIGHT_MAX = 8
#: Draws also use a stream after this many have succeeded one after the other, without a long pause.
DRAWS_BEFORE_STREAM = 2
LONG_PAUSE_SECONDS = 10.0
#: A stream that has been quiet for this long may have been dropped by a proxy.
IDLE_SECONDS = 0.1
#: If such a stream doesn't respond within this time, the draw is resent on a new connection.
RESEND_SECONDS = 0.25
#: This many draws of the largest size fit in a message that a node accepts.
DRAWS_PER_MESSAGE_MAX = 64
DRAW_BYTES_MAX = 4096
#: Nodes end streams after 45 s.
LIFETIME_SECONDS = 30.0
#: How long to wait for a stream to shut down.
CLOSE_SECONDS = 1.0
#: If streams don't seem to work (an older node, a proxy), draws use unary calls for this long.
BACKOFF_SECONDS = 60.0

Metadata = tuple[tuple[str, str], ...]
#: Resolves to a number, to a FolioError, or to None if the node certainly didn't read the draw.
DrawFuture = Union["concurrent.futures.Future[Any]", "asyncio.Future[Any]"]


class PendingDraw:
    """A draw that was added to a stream."""

    def __init__(self, stream: DrawStream, request_id: str, future: DrawFuture, may_resend: bool) -> None:
        self.stream = stream
        self.request_id = request_id
        self.future = future
        self.may_resend = may_resend
        self.added_at = time.monotonic()
        #: The stream broke, and the node may have read the draw.
        self.is_lost = False

    def seems_lost(self) -> bool:
        return self.is_lost if self.future.done() else self.stream.responded_at < self.added_at

    def finish(self) -> Any:
        """Returns the result after the caller has waited until its deadline."""
        if not self.future.done() and self.stream.responded_at < self.added_at:
            self.stream.avoid_streams()
        self.stream.abandon(self)
        return self.future.result()


class DrawStream:
    """The state of one StreamNext call. It never blocks."""

    def __init__(self, address: str, ready: Any, avoid_streams: Callable[[], None]) -> None:
        """
        Args:
            ready: a threading or asyncio Event that wakes the sender
            avoid_streams: called when streams don't seem to work
        """
        self.ready = ready
        self.avoid_streams = avoid_streams
        #: The gRPC call, and the thread or task that reads it.
        self.call: Any = None
        self.receiver: Any = None
        self.responded_at = -math.inf
        self._address = address
        self._lock = threading.Lock()
        self._ends_at = time.monotonic() + LIFETIME_SECONDS
        self._is_ended = False
        #: True from the first draw after a quiet period until the next response.
        self._was_idle = False
        self._unsent: dict[str, wire.StreamedDraw] = {}
        #: By request id. Abandoned draws stay, so that a late response can't reach another caller.
        self._waiting: dict[str, PendingDraw] = {}

    def seconds_left(self) -> float:
        """How much longer the stream accepts draws."""
        return 0.0 if self._is_ended else max(0.0, self._ends_at - time.monotonic())

    def is_idle(self) -> bool:
        """Whether the stream has been quiet for so long that a proxy may have dropped it."""
        return self._was_idle or (not self._waiting and -math.inf < self.responded_at < time.monotonic() - IDLE_SECONDS)

    def add(
        self, draw: wire.StreamedDraw, future: DrawFuture, *, is_busy: bool, is_idempotent: bool
    ) -> Optional[PendingDraw]:
        """Queues a draw. Returns None if the stream has ended, or another draw has the same request id."""
        with self._lock:
            if self._is_ended or draw.request_id in self._waiting:
                return None
            self._was_idle = self.is_idle() or not (is_busy or self._waiting or self.responded_at > -math.inf)
            # No proxy drops a busy stream as idle, and copies of its draws would add to the load.
            may_resend = is_idempotent and (not is_busy or self._was_idle)
            pending = self._waiting[draw.request_id] = PendingDraw(self, draw.request_id, future, may_resend)
            self._unsent[draw.request_id] = draw
            self.ready.set()
            return pending

    def next_message(self) -> Optional[wire.StreamNextRequest]:
        """Dequeues the next draws to send. Returns None if the sender should end the stream."""
        with self._lock:
            if self.seconds_left() == 0:
                return None
            first = list(islice(self._unsent, DRAWS_PER_MESSAGE_MAX))
            request = wire.StreamNextRequest(draws=[self._unsent.pop(request_id) for request_id in first])
            if not self._unsent:
                self.ready.clear()
            return request

    def abandon(self, pending: PendingDraw) -> None:
        """Fails a draw that is still waiting, and cancels the stream if that was the last one."""
        with self._lock:
            if pending.future.done():
                return
            is_sent = self._unsent.pop(pending.request_id, None) is None
            code: FolioErrorCode = "OUTCOME_UNKNOWN" if is_sent else "NOT_EXECUTED"
            phase = "waiting for a response" if is_sent else "before the draw could be sent"
            error = FolioError(code, f"{self._address}: timed out {phase}", request_id=pending.request_id)
            pending.future.set_result(error)
        self.cancel_if_unused()

    def cancel_if_unused(self) -> bool:
        """Cancels the stream unless a caller is waiting, and returns whether it did."""
        with self._lock:
            if not all(pending.future.done() for pending in self._waiting.values()):
                return False
            self._is_ended = True
            self.call.cancel()
            self.ready.set()
            return True

    def expire(self) -> None:
        """Accepts no more draws. The node responds to those that it has, and then ends the stream."""
        with self._lock:
            self._ends_at = 0.0
            self.ready.set()

    def expire_if_unused(self) -> bool:
        """Like `expire`, and returns whether no caller is waiting."""
        self.expire()
        return all(pending.future.done() for pending in self._waiting.values())

    def deliver(self, message: wire.StreamNextResponse) -> None:
        with self._lock:
            self.responded_at, self._was_idle = time.monotonic(), False
            for response in message.answers:
                pending = self._waiting.pop(response.request_id, None)
                if pending is not None and not pending.future.done():
                    pending.future.set_result(response.number if response.HasField("number") else self._error(response))

    def _error(self, response: wire.StreamedAnswer) -> FolioError:
        """The error that a unary call would have raised."""
        failure, request_id = response.failure, response.request_id
        if failure.code not in FOLIO_ERROR_CODES:
            message = f"{self._address}: the response has neither a number nor a known error code"
            return FolioError("OUTCOME_UNKNOWN", message, request_id=request_id)
        retry_after_ms = failure.retry_after_seconds * 1000.0 or None
        code = cast(FolioErrorCode, failure.code)
        return FolioError(
            code, failure.message, field=failure.field, request_id=request_id, retry_after_ms=retry_after_ms
        )

    def end(self, error: Optional[BaseException] = None) -> None:
        """Settles the waiting draws after the node or a lost connection ended the stream."""
        with self._lock:
            # A node that is down says nothing about streams, and may come back as the leader.
            is_down = isinstance(error, grpc.RpcError) and folio_error_of(error, self._address, "").is_unreached
            # Do this before other threads see the stream as ended and open the next one.
            if self.responded_at == -math.inf and not is_down:
                self.avoid_streams()
            self._is_ended = True
            self.ready.set()
            for request_id, pending in self._waiting.items():
                if pending.future.done():
                    continue
                if isinstance(error, asyncio.CancelledError):
                    # A unary call ends the same way when its channel is closed.
                    pending.future.cancel()
                elif request_id in self._unsent or _was_not_read(error):
                    pending.future.set_result(None)
                else:
                    # A stream's status says nothing about its draws, unless it has Folio's error details.
                    failure = folio_error_of(error, self._address, request_id, {})
                    pending.is_lost = _may_have_drawn(failure)
                    pending.future.set_result(failure)
            self._waiting.clear()


def _was_not_read(error: Any) -> bool:
    """A node responds to every draw that it has read before it ends a stream with OK."""
    return error is None or error.code() is grpc.StatusCode.UNIMPLEMENTED


def _may_have_drawn(error: FolioError) -> bool:
    return error.code == "INTERNAL_ERROR" or (error.code == "OUTCOME_UNKNOWN" and not is_late_turn(error))


def _is_number(result: Any) -> bool:
    return isinstance(result, wire.GetNextResponse)


def _outranks_resend(first: Any) -> bool:
    """Whether to report the streamed draw's result after its copy failed, which says nothing about the original."""
    return _is_number(first) or (first is not None and _may_have_drawn(first))


class Attempt:
    """One attempt of a single draw."""

    def __init__(
        self,
        request: wire.GetNextRequest,
        timeout: Optional[float],
        metadata: Metadata,
        is_idempotent: bool,
        reconnect: Callable[[], ContextManager[Any]],
    ) -> None:
        """
        Args:
            is_idempotent: whether a key or a document makes it safe to send the request twice
            reconnect: replaces the connection, and lends the new one's router
        """
        self.request = request
        self.metadata = metadata
        self.is_idempotent = is_idempotent
        self.reconnect = reconnect
        self.began = time.monotonic()
        self.resend_seconds = RESEND_SECONDS if timeout is None else min(RESEND_SECONDS, timeout / 3)
        self._timeout = timeout

    def seconds_left(self) -> Optional[float]:
        return None if self._timeout is None else max(0.001, self.began + self._timeout - time.monotonic())


class BaseDrawRouter:
    """Decides whether a single draw at a node uses a stream or a unary call."""

    def __init__(self, address: str, stub: SequentialIDServiceStub, has_call_metadata: bool) -> None:
        """
        Args:
            has_call_metadata: each call may get its own token or trace, so only a busy client uses streams
        """
        self._address = address
        self._get_next = stub.GetNext
        self._open_stream = stub.StreamNext
        self._lock = threading.Lock()
        self._in_flight = 0
        self._recent_draws = 0
        self._counted_at = self._last_success_at = -math.inf
        self._stream: Optional[DrawStream] = None
        #: Until when draws avoid streams: all draws, and those of a client that isn't busy.
        self.backoff = {"all": -math.inf, "sparse": math.inf if has_call_metadata else -math.inf}

    def unary(self, attempt: Attempt) -> Any:
        return self._get_next(attempt.request, timeout=attempt.seconds_left(), metadata=attempt.metadata)

    @contextmanager
    def _drawing(self, attempt: Attempt, new_future: Callable[[], DrawFuture]) -> Iterator[Optional[PendingDraw]]:
        """Wraps a draw, and adds it to a stream if it should use one."""
        with self._lock:
            self._in_flight += 1
            is_busy = self._in_flight > UNARY_IN_FLIGHT_MAX
        pending = None
        try:
            pending = self._add_to_stream(attempt, is_busy, new_future)
            yield pending
            self._record_success(attempt.began)
        finally:
            if pending is not None:
                pending.stream.abandon(pending)
            with self._lock:
                self._in_flight -= 1

    def _add_to_stream(
        self, attempt: Attempt, is_busy: bool, new_future: Callable[[], DrawFuture]
    ) -> Optional[PendingDraw]:
        now = attempt.began
        wants_stream = is_busy or (attempt.is_idempotent and self._is_steady(now))
        if not wants_stream or attempt.request.ByteSize() > DRAW_BYTES_MAX:
            return None
        headers = dict(attempt.metadata)
        request_id = headers.pop("x-request-id")
        with self._lock:
            if now < self.backoff["all"]:
                return None
            if self._stream is not None and not attempt.is_idempotent and self._stream.is_idle():
                # This draw couldn't be resent if a proxy has dropped the stream.
                self._stream.expire()
            if self._stream is None or self._stream.seconds_left() == 0:
                self._stream = self._open(tuple(headers.items()))
            stream = self._stream
        timeout = attempt.seconds_left()
        timeout_ms = 0 if timeout is None else max(1, int(timeout * 1000))
        draw = wire.StreamedDraw(request_id=request_id, request=attempt.request, timeout_ms=timeout_ms)
        return stream.add(draw, new_future(), is_busy=is_busy, is_idempotent=attempt.is_idempotent)

    def _is_steady(self, now: float) -> bool:
        is_recent = now - self._last_success_at <= LONG_PAUSE_SECONDS
        return is_recent and self._recent_draws >= DRAWS_BEFORE_STREAM and now >= self.backoff["sparse"]

    def _record_success(self, began: float) -> None:
        now = time.monotonic()
        with self._lock:
            if now - self._last_success_at > LONG_PAUSE_SECONDS:
                self._recent_draws = 0
            self._last_success_at = now
            # A burst counts once: it doesn't show that more draws will follow.
            if began >= self._counted_at:
                self._recent_draws, self._counted_at = self._recent_draws + 1, now

    def _open(self, metadata: Metadata) -> DrawStream:
        raise NotImplementedError

    def _new_stream(self, ready: Any) -> DrawStream:
        # Without a reference to the router, which would keep its channel from being freed.
        backoff = self.backoff
        return DrawStream(self._address, ready, lambda: backoff.update(all=time.monotonic() + BACKOFF_SECONDS))

    def _avoid_idle_streams(self) -> None:
        self.backoff["sparse"] = max(self.backoff["sparse"], time.monotonic() + BACKOFF_SECONDS)


class DrawRouter(BaseDrawRouter):
    """For threads."""

    def __call__(self, attempt: Attempt) -> Any:
        with self._drawing(attempt, concurrent.futures.Future) as pending:
            result = None if pending is None else self._streamed(attempt, pending)
            if isinstance(result, FolioError):
                raise FailedDraw(result)
            return self.unary(attempt) if result is None else result

    def _streamed(self, attempt: Attempt, pending: PendingDraw) -> Any:
        """Waits for a streamed draw, and resends it if a proxy may have dropped the idle stream."""

        def wait(seconds: Optional[float]) -> Any:
            with suppress(concurrent.futures.TimeoutError):
                return cast("concurrent.futures.Future[Any]", pending.future).result(seconds)

        if pending.may_resend:
            wait(attempt.resend_seconds)
        if not (pending.may_resend and pending.seems_lost()):
            wait(attempt.seconds_left())
            return pending.finish()
        self._avoid_idle_streams()
        try:
            with attempt.reconnect() as router:
                number = router.unary(attempt)
        except (grpc.RpcError, ValueError):
            wait(attempt.seconds_left())
            if _outranks_resend(first := pending.finish()):
                return first
            raise
        # If the node was only slow, the stream has the original response, which isn't marked as a replay.
        first = wait(attempt.resend_seconds) if number.replayed else None
        return first if _is_number(first) else number

    def _open(self, metadata: Metadata) -> DrawStream:
        stream = self._new_stream(threading.Event())
        stream.call = self._open_stream(_send(stream), metadata=metadata)
        stream.receiver = threading.Thread(target=_receive, args=[stream], daemon=True)
        _streams.add(stream)
        stream.receiver.start()
        return stream


def _send(stream: DrawStream) -> Iterator[wire.StreamNextRequest]:
    while stream.ready.wait(stream.seconds_left()) and (message := stream.next_message()) is not None:
        yield message


def _receive(stream: DrawStream) -> None:
    try:
        for message in stream.call:
            stream.deliver(message)
    except grpc.RpcError as error:
        stream.end(error)
    else:
        stream.end()
    finally:
        _streams.discard(stream)


class AsyncDrawRouter(BaseDrawRouter):
    """For asyncio."""

    async def __call__(self, attempt: Attempt) -> Any:
        with self._drawing(attempt, asyncio.get_running_loop().create_future) as pending:
            result = None if pending is None else await self._streamed(attempt, pending)
            if isinstance(result, FolioError):
                raise FailedDraw(result)
            return await self.unary(attempt) if result is None else result

    async def _streamed(self, attempt: Attempt, pending: PendingDraw) -> Any:
        """The same as DrawRouter._streamed."""

        async def wait(seconds: Optional[float]) -> Any:
            if not pending.future.done():
                await asyncio.wait([cast("asyncio.Future[Any]", pending.future)], timeout=seconds)
            return pending.future.result() if pending.future.done() else None

        if pending.may_resend:
            await wait(attempt.resend_seconds)
        if not (pending.may_resend and pending.seems_lost()):
            await wait(attempt.seconds_left())
            return pending.finish()
        self._avoid_idle_streams()
        try:
            with attempt.reconnect() as router:
                number = await router.unary(attempt)
        except grpc.RpcError:
            await wait(attempt.seconds_left())
            if _outranks_resend(first := pending.finish()):
                return first
            raise
        first = await wait(attempt.resend_seconds) if number.replayed else None
        return first if _is_number(first) else number

    def _open(self, metadata: Metadata) -> DrawStream:
        stream = self._new_stream(asyncio.Event())
        other_tasks = asyncio.all_tasks()
        stream.call = self._open_stream(_send_async(stream), metadata=metadata)
        # Event loops keep only weak references to tasks.
        stream.receiver = asyncio.ensure_future(_receive_async(stream))
        for task in asyncio.all_tasks() - other_tasks:
            # A program may stop its loop without closing the client. asyncio would then warn about these tasks.
            setattr(task, "_log_destroy_pending", False)
        return stream

    async def close(self) -> None:
        """Call this before closing the channel: gRPC complains about calls that outlive their event loop."""
        if self._stream is not None and self._stream.expire_if_unused():
            await asyncio.wait([self._stream.receiver], timeout=CLOSE_SECONDS)


async def _send_async(stream: DrawStream) -> AsyncIterator[wire.StreamNextRequest]:
    # Cheaper than a timeout for each wait.
    expiry = asyncio.get_running_loop().call_later(stream.seconds_left(), stream.expire)
    try:
        while await stream.ready.wait() and (message := stream.next_message()) is not None:
            yield message
    finally:
        expiry.cancel()


async def _receive_async(stream: DrawStream) -> None:
    try:
        async for message in stream.call:
            stream.deliver(message)
    except (grpc.RpcError, asyncio.CancelledError) as error:
        stream.end(error)
    else:
        stream.end()


#: The streams whose threads are running.
_streams: set[DrawStream] = set()


@atexit.register
def close_idle_streams() -> None:
    """Stops the threads of idle streams, which must not be inside gRPC when the process forks or exits."""
    for stream in list(_streams):
        if stream.receiver.is_alive() and stream.cancel_if_unused():
            stream.receiver.join(CLOSE_SECONDS)
