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
from typing import Any, AsyncIterator, Callable, Iterator, Optional, Union, cast

import grpc

from .errors import FOLIO_ERROR_CODES, FolioError, FolioErrorCode
from .grpc_failure import FailedAttempt, folio_error_of
from .stubs.sequentialid import sequential_id_pb2 as wire
from .stubs.sequentialid.sequential_id_pb2_grpc import SequentialIDServiceStub

#: With more draws than this in flight at a node, the client is busy and they share a stream.
UNARY_IN_FLIGHT_MAX = 8
#: A stream ends after this long without a draw, because it needs threads or tasks that a program may count or wait for.
IDLE_SECONDS = 0.1
#: This many draws of the largest size fit in a message that a node accepts.
DRAWS_PER_MESSAGE_MAX = 64
DRAW_BYTES_MAX = 4096
#: The client ends a stream after this time, well before the node would (45 s).
LIFETIME_SECONDS = 30.0
#: The longest that a draw waits for earlier ones. After that, their node or a proxy has probably stalled.
HOLD_SECONDS_MAX = 1.0
#: How long to wait for a stream to shut down.
CLOSE_SECONDS = 1.0
#: If streams don't seem to work, as behind some proxies, draws use unary calls for this long.
BACKOFF_SECONDS = 60.0
#: The trailer with which a node ends a stream with OK, once it has responded to every draw that it has read. The status
#: alone doesn't prove that, because a proxy may have made it up.
ALL_ANSWERED = "x-all-answered"

Metadata = tuple[tuple[str, str], ...]
#: Resolves to a number, to a FolioError, or to None if the node certainly didn't read the draw.
DrawFuture = Union["concurrent.futures.Future[Any]", "asyncio.Future[Any]"]


class PendingDraw:
    """A draw that was added to a stream."""

    def __init__(self, stream: DrawStream, request_id: str, future: DrawFuture) -> None:
        self.stream = stream
        self.request_id = request_id
        self.future = future
        #: When its attempt began, which may be before it was added.
        self.began = time.monotonic()

    def finish(self) -> Any:
        """Returns the result after the caller has waited until its deadline."""
        # A silent stream only shows that streams don't work if other draws have succeeded meanwhile. Otherwise the
        # node itself may be stalled, and switching to unary calls would add to its load.
        if not self.future.done() and self.stream.responded_at < self.began < self.stream.backoff.succeeded_at:
            self.stream.backoff.start()
        self.stream.abandon(self)
        return self.future.result()


class DrawStream:
    """The state of one StreamNext call. It never blocks."""

    def __init__(self, address: str, ready: Any, backoff: Backoff) -> None:
        """
        Args:
            ready: a threading or asyncio Event that wakes the sender
            backoff: started when streams don't seem to work
        """
        self.ready = ready
        self.backoff = backoff
        #: The gRPC call, and the thread or task that reads it.
        self.call: Any = None
        self.receiver: Any = None
        self.responded_at = -math.inf
        self._address = address
        self._lock = threading.Lock()
        self._ends_at = time.monotonic() + LIFETIME_SECONDS
        self._is_ended = False
        self._unsent: dict[str, wire.StreamedDraw] = {}
        #: By request id. Abandoned draws stay, so that a late response can't reach another caller.
        self._waiting: dict[str, PendingDraw] = {}

    def is_open(self) -> bool:
        """Whether the stream accepts more draws. Expires it if it is too old or idle."""
        now = time.monotonic()
        with self._lock:
            is_idle = -math.inf < self.responded_at < now - IDLE_SECONDS and self._is_unused()
            if not (self._is_ended or is_idle or now >= self._ends_at):
                return True
            self._ends_at = -math.inf
            self.ready.set()
            return False

    def add(self, draw: wire.StreamedDraw, future: DrawFuture) -> Optional[PendingDraw]:
        """Queues a draw. Returns None if the stream has ended, or another draw has the same request id."""
        with self._lock:
            if self._is_ended or draw.request_id in self._waiting:
                return None
            pending = self._waiting[draw.request_id] = PendingDraw(self, draw.request_id, future)
            self._unsent[draw.request_id] = draw
            self.ready.set()
            return pending

    def next_message(self) -> Optional[wire.StreamNextRequest]:
        """Dequeues the next draws to send. Returns None if the sender should end the stream."""
        with self._lock:
            # An expired stream still sends the draws that it has accepted, so that they stay in order.
            is_expired = time.monotonic() >= self._ends_at
            if self._is_ended or (is_expired and not self._unsent):
                return None
            first = list(islice(self._unsent, DRAWS_PER_MESSAGE_MAX))
            request = wire.StreamNextRequest(draws=[self._unsent.pop(request_id) for request_id in first])
            if not self._unsent and not is_expired:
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
            if not self._is_unused():
                return False
            self._is_ended = True
            self.call.cancel()
            self.ready.set()
            return True

    def expire(self) -> bool:
        """Accepts no more draws, and returns whether no caller is waiting. The node responds to the draws that it has."""
        with self._lock:
            self._ends_at = -math.inf
            self.ready.set()
            return self._is_unused()

    def is_in_use(self) -> bool:
        with self._lock:
            return not self._is_unused()

    def _is_unused(self) -> bool:
        return all(pending.future.done() for pending in self._waiting.values())

    def deliver(self, message: wire.StreamNextResponse) -> None:
        with self._lock:
            self.responded_at = time.monotonic()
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

    def end(self, error: Optional[BaseException] = None, trailers: Any = None) -> None:
        """Settles the waiting draws after the stream ended with an error, or with OK and these trailers."""
        with self._lock:
            # A stream that ends without any response suggests that the node doesn't support streams, unless the node
            # was unreachable or this client cancelled the stream (it is then already marked as ended).
            is_down = isinstance(error, grpc.RpcError) and folio_error_of(error, self._address, "").is_unreached
            # Start the backoff before other threads see the stream as ended and open the next one.
            if self.responded_at == -math.inf and not is_down and not self._is_ended:
                self.backoff.start()
            self._is_ended = True
            self.ready.set()
            for request_id, pending in self._waiting.items():
                if pending.future.done():
                    continue
                if isinstance(error, asyncio.CancelledError):
                    # A unary call ends the same way when its channel is closed.
                    pending.future.cancel()
                elif request_id in self._unsent or self._left_draws_unread(error, trailers):
                    pending.future.set_result(None)
                elif error is None:
                    message = f"{self._address}: the stream ended without a response"
                    pending.future.set_result(FolioError("OUTCOME_UNKNOWN", message, request_id=request_id))
                else:
                    # A stream's status doesn't say whether its draws were executed. With an empty map of codes, the
                    # outcome is unknown unless the status has Folio's error details.
                    pending.future.set_result(folio_error_of(error, self._address, request_id, {}))
            self._waiting.clear()

    def _left_draws_unread(self, error: Any, trailers: Any) -> bool:
        """Whether the stream's end proves that no waiting draw was read: a node says so, or the call was rejected."""
        if error is None:
            return any(name == ALL_ANSWERED for name, _ in trailers or ())
        return error.code() is grpc.StatusCode.UNIMPLEMENTED and self.responded_at == -math.inf


class Attempt:
    """One attempt of a single draw."""

    def __init__(
        self, request: wire.GetNextRequest, timeout: Callable[[], Optional[float]], metadata: Metadata, queued_behind: int
    ) -> None:
        """
        Args:
            timeout: returns the seconds for an attempt that begins now
            queued_behind: the draws in flight when this one left the window's queue. Many show that the client is busy.
        """
        self.request = request
        self.metadata = metadata
        self.queued_behind = queued_behind
        self.began = time.monotonic()
        #: Set if the draw was added to a stream.
        self.pending: Optional[PendingDraw] = None
        self._timeout = timeout
        self.restart_timeout()

    def restart_timeout(self) -> None:
        seconds = self._timeout()
        self._ends_at = None if seconds is None else time.monotonic() + seconds

    def seconds_left(self) -> Optional[float]:
        return None if self._ends_at is None else max(0.001, self._ends_at - time.monotonic())


class Backoff:
    """Until when draws at a node avoid streams. It outlives a connection that is replaced."""

    def __init__(self) -> None:
        self.until = -math.inf
        #: When a draw at this node last succeeded.
        self.succeeded_at = -math.inf

    def start(self) -> None:
        self.until = time.monotonic() + BACKOFF_SECONDS


class BaseDrawRouter:
    """Decides whether a single draw at a node uses a stream or a unary call."""

    def __init__(self, address: str, stub: SequentialIDServiceStub, is_instrumented: bool) -> None:
        """
        Args:
            is_instrumented: each call gets its own trace, which draws on a shared stream can't have
        """
        self._address = address
        self._get_next = stub.GetNext
        self._open_stream = stub.StreamNext
        self._is_instrumented = is_instrumented
        self._lock = threading.Lock()
        self._in_flight = 0
        self._stream: Optional[DrawStream] = None
        self._stream_headers: dict[str, str] = {}
        self.backoff = Backoff()

    def _unary(self, attempt: Attempt) -> Any:
        return self._get_next(attempt.request, timeout=attempt.seconds_left(), metadata=attempt.metadata)

    @contextmanager
    def _drawing(self, attempt: Attempt) -> Iterator[bool]:
        """Wraps a draw, and says whether the client is busy."""
        with self._lock:
            self._in_flight += 1
            is_busy = max(self._in_flight, attempt.queued_behind) > UNARY_IN_FLIGHT_MAX
        try:
            yield is_busy
            self.backoff.succeeded_at = time.monotonic()
        finally:
            if attempt.pending is not None:
                attempt.pending.stream.abandon(attempt.pending)
            with self._lock:
                self._in_flight -= 1

    def _may_stream(self, attempt: Attempt) -> bool:
        return not self._is_instrumented and attempt.began >= self.backoff.until

    def _add_to_stream(self, attempt: Attempt, future: DrawFuture) -> Optional[PendingDraw]:
        if attempt.request.ByteSize() > DRAW_BYTES_MAX:
            return None
        headers = dict(attempt.metadata)
        request_id = headers.pop("x-request-id")
        with self._lock:
            if not self._may_stream(attempt):
                return None
            if self._stream is None or not self._stream.is_open():
                self._stream, self._stream_headers = self._open(tuple(headers.items())), headers
            elif headers != self._stream_headers:
                # A stream carries only the draws of its own token.
                return None
            stream = self._stream
        timeout = attempt.seconds_left()
        timeout_ms = 0 if timeout is None else max(1, int(timeout * 1000))
        draw = wire.StreamedDraw(request_id=request_id, request=attempt.request, timeout_ms=timeout_ms)
        attempt.pending = stream.add(draw, future)
        if attempt.pending is not None:
            attempt.pending.began = attempt.began
        return attempt.pending

    def _open(self, metadata: Metadata) -> DrawStream:
        raise NotImplementedError

    def _new_stream(self, ready: Any) -> DrawStream:
        # The stream gets no reference to the router, which would keep the router's channel from being freed.
        return DrawStream(self._address, ready, self.backoff)


class DrawRouter(BaseDrawRouter):
    """For threads."""

    def __call__(self, attempt: Attempt) -> Any:
        with self._drawing(attempt) as is_busy:
            pending = self._add_to_stream(attempt, concurrent.futures.Future()) if is_busy else None
            result = None
            if pending is not None:
                with suppress(concurrent.futures.TimeoutError):
                    cast("concurrent.futures.Future[Any]", pending.future).result(attempt.seconds_left())
                result = pending.finish()
            if isinstance(result, FolioError):
                raise FailedAttempt(result)
            return self._unary(attempt) if result is None else result

    def _open(self, metadata: Metadata) -> DrawStream:
        stream = self._new_stream(threading.Event())
        stream.call = self._open_stream(_send(stream), metadata=metadata)
        stream.receiver = threading.Thread(target=_receive, args=[stream], daemon=True)
        _streams.add(stream)
        stream.receiver.start()
        return stream


def _send(stream: DrawStream) -> Iterator[wire.StreamNextRequest]:
    while stream.is_open():
        if stream.ready.wait(IDLE_SECONDS) and (message := stream.next_message()) is not None:
            yield message


def _receive(stream: DrawStream) -> None:
    try:
        for message in stream.call:
            stream.deliver(message)
    except grpc.RpcError as error:
        stream.end(error)
    else:
        stream.end(trailers=stream.call.trailing_metadata())
    finally:
        _streams.discard(stream)


class AsyncDrawRouter(BaseDrawRouter):
    """For asyncio. A node reads one stream in order, but a new stream can overtake the unary calls or the stream
    before it. Its draws are therefore held until those have ended.
    """

    def __init__(self, address: str, stub: SequentialIDServiceStub, is_instrumented: bool) -> None:
        super().__init__(address, stub, is_instrumented)
        self._unary_ahead: set[Attempt] = set()
        #: Each resolves to whether the earlier draws have ended.
        self._holds: list[asyncio.Future[bool]] = []
        #: Includes the draws that may pass but haven't resumed yet.
        self._held = 0
        #: gRPC sends the calls that waited for a connection in reverse order, so the first draw goes alone.
        self._is_connecting = True
        self._is_closed = False

    async def __call__(self, attempt: Attempt) -> Any:
        try:
            with self._drawing(attempt) as is_busy:
                may_overtake = self._is_connecting or self._prefers_stream(attempt, is_busy)
                if (self._held > 0 or (may_overtake and self._has_draws_ahead())) and await self._hold(attempt):
                    # The timeout is there to detect a silent node, so it starts again.
                    attempt.restart_timeout()
                    # If one of the held draws takes the stream, all must.
                    is_busy = is_busy or self._in_flight >= UNARY_IN_FLIGHT_MAX
                return await self._send(attempt, is_busy)
        finally:
            self._is_connecting = False
            self._unary_ahead.discard(attempt)
            if self._holds and not self._has_draws_ahead():
                self._release(True)

    async def _send(self, attempt: Attempt, is_busy: bool) -> Any:
        if self._is_closed:
            request_id = dict(attempt.metadata)["x-request-id"]
            raise FailedAttempt(FolioError("NOT_EXECUTED", "the client is closed", request_id=request_id))
        result = None
        if not self._prefers_stream(attempt, is_busy):
            self._unary_ahead.add(attempt)
        elif (pending := self._add_to_stream(attempt, asyncio.get_running_loop().create_future())) is not None:
            await asyncio.wait([cast("asyncio.Future[Any]", pending.future)], timeout=attempt.seconds_left())
            result = pending.finish()
        if isinstance(result, FolioError):
            raise FailedAttempt(result)
        return await self._unary(attempt) if result is None else result

    def _prefers_stream(self, attempt: Attempt, is_busy: bool) -> bool:
        """A unary call could overtake the draws on a stream, so the client stays busy until they have ended."""
        return self._may_stream(attempt) and (is_busy or (self._stream is not None and self._stream.is_in_use()))

    def _has_draws_ahead(self) -> bool:
        stream = self._stream
        return bool(self._unary_ahead) or (stream is not None and not stream.is_open() and stream.is_in_use())

    async def _hold(self, attempt: Attempt) -> bool:
        """Returns whether the draw waited until the earlier ones had ended."""
        loop = asyncio.get_running_loop()
        limit = loop.call_later(min(HOLD_SECONDS_MAX, (attempt.seconds_left() or math.inf) / 2), self._stop_waiting)
        self._held += 1
        try:
            if not self._holds and not self._has_draws_ahead():
                # Let the draws that were just released go first.
                await asyncio.sleep(0)
                return False
            self._holds.append(loop.create_future())
            return await self._holds[-1]
        finally:
            self._held -= 1
            limit.cancel()

    def _stop_waiting(self) -> None:
        self._is_connecting = False
        self._unary_ahead.clear()
        if self._has_draws_ahead():
            self._stream = None
        self._release(False)

    def _release(self, has_drained: bool) -> None:
        for hold in self._holds:
            if not hold.done():
                hold.set_result(has_drained)
        self._holds.clear()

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
        self._is_closed = True
        self._stop_waiting()
        if self._stream is not None and self._stream.expire():
            await asyncio.wait([self._stream.receiver], timeout=CLOSE_SECONDS)


async def _send_async(stream: DrawStream) -> AsyncIterator[wire.StreamNextRequest]:
    loop = asyncio.get_running_loop()
    expiry: asyncio.TimerHandle

    # Expires an idle stream by polling with one timer, which is cheaper than a timeout on each wait below.
    def watch() -> None:
        nonlocal expiry
        if stream.is_open():
            expiry = loop.call_later(IDLE_SECONDS, watch)

    expiry = loop.call_later(IDLE_SECONDS, watch)
    try:
        while await stream.ready.wait() and (message := stream.next_message()) is not None:
            yield message
    finally:
        expiry.cancel()


async def _receive_async(stream: DrawStream) -> None:
    try:
        async for message in stream.call:
            stream.deliver(message)
        trailers = await stream.call.trailing_metadata()
    except (grpc.RpcError, asyncio.CancelledError) as error:
        stream.end(error)
    else:
        stream.end(trailers=trailers)


#: The streams whose threads are running.
_streams: set[DrawStream] = set()


@atexit.register
def close_idle_streams() -> None:
    """Stops the threads of idle streams, which must not be inside gRPC when the process forks or exits."""
    for stream in list(_streams):
        if stream.receiver.is_alive() and stream.cancel_if_unused():
            stream.receiver.join(CLOSE_SECONDS)
