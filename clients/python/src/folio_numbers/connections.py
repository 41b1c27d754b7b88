"""A client's connections to the nodes, and what gRPC needs in programs that fork, use gevent or run several event loops."""

from __future__ import annotations

import asyncio
import functools
import gc
import math
import os
import sys
import threading
import time
import weakref
from typing import Any, Optional, Type

import grpc

from .draws import BaseDrawRouter, close_idle_streams
from .errors import FolioError
from .stubs.sequentialid.sequential_id_pb2_grpc import SequentialIDServiceStub

CHANNEL_OPTIONS = (
    # Only this client knows which calls are safe to retry.
    ("grpc.enable_retries", 0),
    ("grpc.service_config_disable_resolution", 1),
    # A response may hold 10 000 numbers of a long template.
    ("grpc.max_receive_message_length", 64 * 1024 * 1024),
    ("grpc.initial_reconnect_backoff_ms", 100),
    # With gRPC's jitter of a fifth, a restarted node is dialled within 250 ms.
    ("grpc.max_reconnect_backoff_ms", 200),
    ("grpc.keepalive_time_ms", 30_000),
    ("grpc.keepalive_timeout_ms", 5000),
    # Newer versions of grpcio use this one for keepalive pings, and would wait a minute.
    ("grpc.http2.ping_timeout_ms", 5000),
)
REPLACEMENT_OPTIONS = (
    # Otherwise gRPC would reuse the dead connection.
    ("grpc.use_local_subchannel_pool", 1),
    # Connects to every address of a DNS name. By default gRPC would wait 20 s for the first, which may be the frozen node.
    ("grpc.lb_policy_name", "round_robin"),
)
#: How long a replacement connection may take to connect before it is replaced too. The next one gets twice as long,
#: for slow links.
CONNECT_FIRST_SECONDS = 3.0
CONNECT_MAX_SECONDS = 30.0
#: While a node is down, the client connects to it at most this often.
RECONNECT_SECONDS = 0.1


class Connection:
    def __init__(
        self, channel: Any, stub: SequentialIDServiceStub, router: BaseDrawRouter, loop: Any, replaces: Optional[Connection]
    ) -> None:
        self.channel = channel
        self.stub = stub
        self.router: Any = router
        if replaces is not None:
            router.backoff = replaces.router.backoff
        self.loop = loop
        self.is_replacement = replaces is not None
        self.connect_seconds: float = CONNECT_FIRST_SECONDS
        if replaces is not None and replaces.is_replacement and replaces.heard_at == -math.inf:
            self.connect_seconds = min(2 * replaces.connect_seconds, CONNECT_MAX_SECONDS)
        self.opened_at = time.monotonic()
        self.heard_at: float = -math.inf
        self.attempts_running = 0
        #: A retired connection takes no new attempts, and is closed when the last one ends.
        self.is_retired = False

    def failed_to_connect(self) -> None:
        """Makes the next attempt open a new channel. The old one would only reconnect while a call waits on it, or
        after many seconds.
        """
        self.is_retired |= time.monotonic() - self.opened_at >= RECONNECT_SECONDS

    def is_suspect(self, silent_since: float) -> bool:
        """Whether to replace it after an attempt that timed out."""
        if not self.is_replacement:
            return self.heard_at < silent_since
        # A replacement connects to every node behind a DNS name, so responses to other calls don't show that all
        # work.
        return self.heard_at > -math.inf or time.monotonic() - self.opened_at >= self.connect_seconds


class Connections:
    """One connection per address and event loop, opened on first use. Thread-safe."""

    def __init__(
        self,
        transport: Any,
        router: Type[BaseDrawRouter],
        credentials: Optional[grpc.ChannelCredentials],
    ) -> None:
        """
        Args:
            transport: grpc or grpc.aio
        """
        self._transport = transport
        self._router = router
        self._credentials = credentials
        self._lock = threading.Lock()
        self._current: dict[tuple[Any, str], Connection] = {}
        self._open: set[Connection] = set()
        self._pid = os.getpid()
        self.is_closed = False

    def acquire(self, address: str) -> Optional[Connection]:
        """The connection for an attempt, which must end in `release`. None if the client is closed."""
        loop = self._loop()
        with self._lock:
            if self.is_closed:
                return None
            self._forget_inherited()
            connection = self._current.get((loop, address))
            if connection is None or connection.is_retired:
                connection = self._connect(address, loop, connection)
            connection.attempts_running += 1
            return connection

    def release(self, connection: Connection, began: float, timeout_seconds: Optional[float]) -> list[Connection]:
        """Ends an attempt, and returns the connections that the caller must close."""
        now = time.monotonic()
        with self._lock:
            connection.attempts_running -= 1
            # A working node responds before the timeout, if only to say that it has no leader.
            if timeout_seconds is None or now < began + timeout_seconds * 0.98:
                connection.heard_at = now
            elif not connection.is_retired and connection.is_suspect(began):
                connection.is_retired = True
                # A firewall that dropped one idle connection has usually dropped them all. Replace them together,
                # because timing out on each in turn would use up the call's deadline.
                for other in self._open:
                    other.is_retired |= -math.inf < other.heard_at < began
            unused = [
                one for one in self._open if one.is_retired and one.attempts_running == 0 and one.loop is connection.loop
            ]
            self._open.difference_update(unused)
            return unused

    def close(self) -> list[Connection]:
        """Rejects further attempts, and returns the connections that the caller must close."""
        if _fork.is_unsafe:
            return []
        loop = self._loop()
        with self._lock:
            self.is_closed = True
            self._forget_inherited()
            remaining = [connection for connection in self._open if connection.loop is loop]
            for connection in self._open:
                connection.is_retired = True
            # gRPC stops its threads once no channel is referenced. Only then is it safe to fork.
            self._current, self._open = {}, set()
            return remaining

    def _loop(self) -> Any:
        """A channel of grpc.aio works only in the event loop that created it."""
        return None if self._transport is grpc else asyncio.get_running_loop()

    def _forget_inherited(self) -> None:
        if self._pid != os.getpid():
            self._pid, self._current, self._open = os.getpid(), {}, set()

    def _connect(self, address: str, loop: Any, replaces: Optional[Connection]) -> Connection:
        if loop is None:
            _cooperate_with_gevent()
        else:
            self._current = {key: one for key, one in self._current.items() if not one.loop.is_closed()}
            self._open = {one for one in self._open if not one.loop.is_closed()}
        options = CHANNEL_OPTIONS + (() if replaces is None else REPLACEMENT_OPTIONS)
        if self._credentials is None:
            open_channel = self._transport.insecure_channel
            channel = open_channel(address, options)
        else:
            open_channel = self._transport.secure_channel
            channel = open_channel(address, self._credentials, options)
        # OpenTelemetry and similar libraries wrap these functions to add a trace to each call.
        is_instrumented = hasattr(open_channel, "__wrapped__")
        stub = SequentialIDServiceStub(channel)
        router = self._router(address, stub, is_instrumented)
        connection = self._current[loop, address] = Connection(channel, stub, router, loop, replaces)
        self._open.add(connection)
        _fork.connections.add(connection)
        _fork.has_connected = True
        return connection


def _cooperate_with_gevent() -> None:
    """Turns on gRPC's gevent support in a monkey-patched program. Otherwise a call would block all other greenlets.
    """
    monkey = sys.modules.get("gevent.monkey")
    if monkey is not None and monkey.is_module_patched("socket"):
        _init_gevent()


@functools.cache
def _init_gevent() -> None:
    from grpc.experimental.gevent import init_gevent

    init_gevent()


class _ForkGuard:
    """Detects a fork while a client is connected. gRPC's threads don't survive a fork, so calls in the child would
    hang, or read from the parent's sockets.
    """

    def __init__(self) -> None:
        self.connections: weakref.WeakSet[Connection] = weakref.WeakSet()
        self.has_connected = False
        self.is_unsafe = False
        #: Keeps the parent's connections referenced in the child, because freeing them could hang too.
        self._inherited: list[Connection] = []

    def before_fork(self) -> None:
        close_idle_streams()
        # gRPC keeps running until its closed channels are freed, and reference cycles hold on to them.
        if self.has_connected and all(connection.is_retired for connection in self.connections):
            gc.collect()

    def after_fork_in_child(self) -> None:
        self._inherited += self.connections
        # A program that sets this variable has asked gRPC to restart itself in the child.
        is_supported = os.environ.get("GRPC_ENABLE_FORK_SUPPORT", "").lower() in ("1", "true")
        self.is_unsafe = bool(self._inherited) and not is_supported


_fork = _ForkGuard()
if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_fork.before_fork, after_in_child=_fork.after_fork_in_child)


def require_usable_grpc() -> None:
    """
    Raises:
        FolioError: NOT_EXECUTED in a process that inherited an open connection
    """
    if _fork.is_unsafe:
        raise FolioError(
            "NOT_EXECUTED",
            "this process was forked while a Folio client was connected, and gRPC doesn't survive a fork. Make the first "
            "call after the fork (with gunicorn --preload: in a request, not on import), or start processes with "
            'multiprocessing.get_context("spawn").',
        )
