"""Sends single draws to one node: as unary calls, or on a shared stream while many are in flight."""

from __future__ import annotations

import asyncio
import concurrent.futures
import threading
import time
from contextlib import contextmanager, suppress
from itertools import islice
from typing import Any, AsyncIterator, Callable, Iterator, Optional, Union, cast

import grpc

from .errors import FOLIO_ERROR_CODES, FolioError, FolioErrorCode
from .grpc_failure import FailedDraw, folio_error_of
from .stubs.sequentialid import sequential_id_pb2 as wire
from .stubs.sequentialid.sequential_id_pb2_grpc import SequentialIDServiceStub

#: With more draws than this in flight at a node, they share a stream: a unary call costs more than the draw.
CALLS_MAX = 8
#: This many draws of the largest size fit in a message that a node accepts.
DRAWS_PER_MESSAGE_MAX = 64
DRAW_BYTES_MAX = 4096
#: Nodes end streams after 45 s.
LIFE_SECONDS = 30.0
#: How long a closing client waits for a stream to end. Nodes end an idle one at once.
ENDING_SECONDS = 1.0
#: If streams don't seem to work (an older node, a proxy), draws use unary calls for this long.
AVOIDED_SECONDS = 60.0

Metadata = tuple[tuple[str, str], ...]
#: Resolves to a number, or to None if the draw has to be a unary call.
Answered = Union["concurrent.futures.Future[Any]", "asyncio.Future[Any]"]


class DrawStream:
    """The state of one StreamNext call. It never blocks."""

    def __init__(self, address: str, ready: Any, avoid: Callable[[], None]) -> None:
        """
        Args:
            ready: an Event of threading or asyncio, set while there is something to send
            avoid: called when streams do not seem to work
        """
        self.ready = ready
        #: The gRPC call once it is opened, and with asyncio the task that reads it.
        self.call: Any = None
        self.receiver: Any = None
        self._address = address
        self._avoid = avoid
        self._lock = threading.Lock()
        self._ends_at = time.monotonic() + LIFE_SECONDS
        self._is_ended = False
        self._answered_at = 0.0
        self._unsent: dict[str, wire.StreamedDraw] = {}
        #: By request id. Abandoned requests stay, so that a late answer can't reach another caller.
        self._waiting: dict[str, Answered] = {}

    def seconds_left(self) -> float:
        """How much longer the stream accepts draws."""
        return 0.0 if self._is_ended else max(0.0, self._ends_at - time.monotonic())

    def add(self, draw: wire.StreamedDraw, answered: Answered) -> bool:
        """Queues a draw. False if the stream has ended, or another draw has the same request id."""
        with self._lock:
            if self._is_ended or draw.request_id in self._waiting:
                return False
            self._waiting[draw.request_id] = answered
            self._unsent[draw.request_id] = draw
            self.ready.set()
            return True

    def take(self) -> wire.StreamNextRequest:
        """Dequeues the next message to send."""
        with self._lock:
            first = list(islice(self._unsent, DRAWS_PER_MESSAGE_MAX))
            request = wire.StreamNextRequest(draws=[self._unsent.pop(request_id) for request_id in first])
            if not self._unsent:
                self.ready.clear()
            return request

    @contextmanager
    def waiting(self, request_id: str, answered: Answered) -> Iterator[None]:
        """Wraps the caller's wait, and withdraws the draw if the caller gives up."""
        began = time.monotonic()
        try:
            yield
        except FailedDraw:
            raise
        except (concurrent.futures.TimeoutError, asyncio.TimeoutError):
            if self._answered_at < began:
                self._avoid()
            code: FolioErrorCode = "OUTCOME_UNKNOWN" if self._give_up(request_id, answered) else "NOT_EXECUTED"
            message = f"{self._address}: nothing was answered in time"
            raise FailedDraw(FolioError(code, message, request_id=request_id)) from None
        except BaseException:
            self._give_up(request_id, answered)
            raise

    def _give_up(self, request_id: str, answered: Answered) -> bool:
        """Whether the draw was sent; if not, it never will be."""
        with self._lock:
            answered.cancel()
            is_sent = self._unsent.pop(request_id, None) is None
            if all(other.done() for other in self._waiting.values()):
                self._is_ended = True
                self.call.cancel()
            return is_sent

    def answer(self, response: wire.StreamNextResponse) -> None:
        with self._lock:
            self._answered_at = time.monotonic()
            for answer in response.answers:
                answered = self._waiting.pop(answer.request_id, None)
                if answered is None or answered.done():
                    continue
                if answer.HasField("number"):
                    answered.set_result(answer.number)
                else:
                    answered.set_exception(FailedDraw(self._refusal(answer)))

    def _refusal(self, answer: wire.StreamedAnswer) -> FolioError:
        """The error that a unary call would have raised."""
        failure, request_id = answer.failure, answer.request_id
        if failure.code not in FOLIO_ERROR_CODES:
            message = f"{self._address}: an answer that says nothing"
            return FolioError("OUTCOME_UNKNOWN", message, request_id=request_id)
        retry_after_ms = failure.retry_after_seconds * 1000.0 or None
        code = cast(FolioErrorCode, failure.code)
        return FolioError(
            code, failure.message, field=failure.field, request_id=request_id, retry_after_ms=retry_after_ms
        )

    def finish(self) -> bool:
        """Takes no more draws. False if a caller still waits."""
        with self._lock:
            self._ends_at = 0.0
            self.ready.set()
            return all(answered.done() for answered in self._waiting.values())

    def end(self, error: Optional[BaseException] = None) -> None:
        """Settles the waiting draws after the node or a lost connection ended the stream."""
        with self._lock:
            # A node that is down says nothing about streams, and may come back as the leader.
            is_down = isinstance(error, grpc.RpcError) and folio_error_of(error, self._address, "").is_unreached
            # Do this before other threads see the stream as ended and open the next one.
            if self._answered_at == 0.0 and not is_down:
                self._avoid()
            self._is_ended = True
            # The sender need not wait any more.
            self.ready.set()
            for request_id, answered in self._waiting.items():
                if answered.done():
                    continue
                if isinstance(error, asyncio.CancelledError):
                    # As a unary call ends when its channel is closed.
                    answered.cancel()
                elif request_id in self._unsent or _says_nothing_happened(error):
                    answered.set_result(None)
                else:
                    # A stream's status says nothing about its draws, unless it has Folio's error details.
                    answered.set_exception(FailedDraw(folio_error_of(error, self._address, request_id, {})))
            self._waiting.clear()


def _says_nothing_happened(error: Any) -> bool:
    """A node responds to every draw that it has read before it ends a stream with OK."""
    return error is None or error.code() is grpc.StatusCode.UNIMPLEMENTED


class BaseDraws:
    """Replaces GetNext in a node's stub."""

    def __init__(self, address: str, stub: SequentialIDServiceStub) -> None:
        self._address = address
        self._call_alone = stub.GetNext
        self._open_stream = stub.StreamNext
        self._lock = threading.Lock()
        self._in_flight = 0
        self._stream: Optional[DrawStream] = None
        self.avoided_until = 0.0

    @contextmanager
    def _entered(self) -> Iterator[bool]:
        """Counts a draw in flight, and yields whether there are enough to share a stream."""
        with self._lock:
            self._in_flight += 1
            are_many = self._in_flight > CALLS_MAX
        try:
            yield are_many
        finally:
            with self._lock:
                self._in_flight -= 1

    def _join(
        self, request: wire.GetNextRequest, timeout: Optional[float], metadata: Metadata, answered: Answered
    ) -> Optional[DrawStream]:
        """The stream that takes the draw; None: it has to be a unary call."""
        headers = dict(metadata)
        request_id = headers.pop("x-request-id")
        if request.ByteSize() > DRAW_BYTES_MAX:
            return None
        with self._lock:
            if time.monotonic() < self.avoided_until:
                return None
            if self._stream is None or self._stream.seconds_left() == 0:
                self._stream = self._open(tuple(headers.items()))
            stream = self._stream
        timeout_ms = 0 if timeout is None else max(1, int(timeout * 1000))
        draw = wire.StreamedDraw(request_id=request_id, request=request, timeout_ms=timeout_ms)
        return stream if stream.add(draw, answered) else None

    def _open(self, metadata: Metadata) -> DrawStream:
        raise NotImplementedError

    def _avoid_streams(self) -> None:
        self.avoided_until = time.monotonic() + AVOIDED_SECONDS


class Draws(BaseDraws):
    """For threads."""

    def __call__(self, request: wire.GetNextRequest, timeout: Optional[float], metadata: Metadata) -> Any:
        with self._entered() as are_many:
            number = self._draw_streamed(request, timeout, metadata) if are_many else None
            if number is not None:
                return number
            return self._call_alone(request, timeout=timeout, metadata=metadata)

    def _draw_streamed(self, request: wire.GetNextRequest, timeout: Optional[float], metadata: Metadata) -> Any:
        answered: concurrent.futures.Future[Any] = concurrent.futures.Future()
        stream = self._join(request, timeout, metadata, answered)
        if stream is None:
            return None
        with stream.waiting(dict(metadata)["x-request-id"], answered):
            return answered.result(timeout)

    def _open(self, metadata: Metadata) -> DrawStream:
        stream = DrawStream(self._address, threading.Event(), self._avoid_streams)
        stream.call = self._open_stream(_requests(stream), metadata=metadata)
        threading.Thread(target=_receive, args=[stream], daemon=True).start()
        return stream


def _requests(stream: DrawStream) -> Iterator[wire.StreamNextRequest]:
    while stream.ready.wait(stream.seconds_left()):
        yield stream.take()


def _receive(stream: DrawStream) -> None:
    try:
        for response in stream.call:
            stream.answer(response)
    except grpc.RpcError as error:
        stream.end(error)
    else:
        stream.end()


class AsyncDraws(BaseDraws):
    """For asyncio."""

    async def __call__(self, request: wire.GetNextRequest, timeout: Optional[float], metadata: Metadata) -> Any:
        with self._entered() as are_many:
            number = await self._draw_streamed(request, timeout, metadata) if are_many else None
            if number is not None:
                return number
            return await self._call_alone(request, timeout=timeout, metadata=metadata)

    async def _draw_streamed(self, request: wire.GetNextRequest, timeout: Optional[float], metadata: Metadata) -> Any:
        answered: asyncio.Future[Any] = asyncio.get_running_loop().create_future()
        stream = self._join(request, timeout, metadata, answered)
        if stream is None:
            return None
        with stream.waiting(dict(metadata)["x-request-id"], answered):
            return await asyncio.wait_for(answered, timeout)

    def _open(self, metadata: Metadata) -> DrawStream:
        stream = DrawStream(self._address, asyncio.Event(), self._avoid_streams)
        stream.call = self._open_stream(_requests_of_loop(stream), metadata=metadata)
        # Event loops keep only weak references to tasks.
        stream.receiver = asyncio.ensure_future(_receive_in_loop(stream))
        return stream

    async def close(self) -> None:
        """Call it before closing the channel: gRPC complains of calls that outlive their event loop."""
        if self._stream is not None and self._stream.finish():
            await asyncio.wait([self._stream.receiver], timeout=ENDING_SECONDS)


async def _requests_of_loop(stream: DrawStream) -> AsyncIterator[wire.StreamNextRequest]:
    with suppress(asyncio.TimeoutError):
        while True:
            await asyncio.wait_for(stream.ready.wait(), stream.seconds_left())
            yield stream.take()


async def _receive_in_loop(stream: DrawStream) -> None:
    try:
        async for response in stream.call:
            stream.answer(response)
    except (grpc.RpcError, asyncio.CancelledError) as error:
        stream.end(error)
    else:
        stream.end()
