"""The logic that the threaded and the asyncio client share. It never blocks."""

from __future__ import annotations

import re
import weakref
from typing import Any, ClassVar, Generic, Optional, Sequence, Type, Union

import grpc

from .calls import Call, Result
from .connections import Connection, Connections, require_usable_grpc
from .draws import Attempt, BaseDrawRouter, Metadata
from .errors import FolioError, FolioErrorCode
from .failover import Attempts, RetryLimits, is_about_node, is_late_turn, require_deadline
from .grpc_failure import FailedAttempt, explain_unreached, folio_error_of
from .lanes import Lane, Lanes, LanesBySubject
from .balancer import Balancer
from .tls import TlsOptions, credentials_of
from .tokens import Token
from .window import AsyncWindow, Place, ThreadWindow


class BaseClient:
    #: grpc or grpc.aio.
    _transport: ClassVar[Any]
    _router: ClassVar[Type[BaseDrawRouter]]

    def __init__(
        self,
        addresses: Sequence[str],
        *,
        api_key: Optional[str] = None,
        deadline_ms: float = 15_000,
        retry: RetryLimits = RetryLimits(),
        tls: Union[bool, TlsOptions] = False,
        channel_credentials: Optional[grpc.ChannelCredentials] = None,
        token: Optional[Token] = None,
    ) -> None:
        """
        Args:
            addresses: gRPC addresses of the nodes, "host:port". Draws and confirms go to the leader, reads to each in
                turn; all fail over.
            deadline_ms: how long a call may take with all its attempts
            tls: True enables TLS with gRPC's default certificate authorities. Default: plaintext.
            channel_credentials: credentials that `tls` can't express; they override it, and each draw stays a unary
                call unless the client is busy
            token: an access token, such as a tenant's, or a function that returns a valid one for each call
        """
        if isinstance(addresses, str):
            raise TypeError('addresses must be a list of "host:port"')
        if len(addresses) == 0:
            raise ValueError("at least one address is needed")
        addresses = [_checked_address(address) for address in addresses]
        require_deadline(deadline_ms)
        self._balancer = Balancer(addresses)
        self._lanes = LanesBySubject()
        #: Threads share one window. Each event loop has its own, so that a stopped loop can't block the others.
        self._window = ThreadWindow(self._balancer)
        self._loop_windows: weakref.WeakKeyDictionary[object, AsyncWindow] = weakref.WeakKeyDictionary()
        self._api_key = api_key
        self._token = token
        self._deadline_ms = deadline_ms
        self._retry = retry
        credentials = channel_credentials or credentials_of(tls)
        self._uses_tls = credentials is not None
        self._connections = Connections(self._transport, self._router, credentials)

    def _attempts(self, call: Call[Result]) -> Attempts:
        """Starts the call's deadline, which includes getting its token."""
        require_usable_grpc()
        deadline_ms = self._deadline_ms if call.deadline_ms is None else call.deadline_ms
        return Attempts(self._retry, deadline_ms, call.repeatability, len(self._balancer.addresses))

    def _begin(
        self, call: Call[Result], attempts: Attempts, authorization: Optional[str], place: Optional[Place] = None
    ) -> Invocation[Result]:
        metadata = call.metadata(self._api_key, authorization)
        return Invocation(call, metadata, attempts, self._balancer, self._lanes.of(authorization), self._uses_tls, place)


def _checked_address(address: str) -> str:
    """A REST URL would otherwise fail with a confusing name resolution error."""
    if not isinstance(address, str) or re.match(r"\s*(https?:|$)", address, re.IGNORECASE):
        message = f"addresses must be gRPC addresses, as host:port, not {address!r}"
        raise FolioError("VALIDATION_ERROR", message, field="addresses")
    return address.strip()


class Invocation(Generic[Result]):
    """The state of one call across its attempts."""

    def __init__(
        self,
        call: Call[Result],
        metadata: Metadata,
        attempts: Attempts,
        balancer: Balancer,
        lanes: Lanes,
        uses_tls: bool,
        place: Optional[Place],
    ) -> None:
        self._call = call
        #: Only draws have a place in the window, which chooses their nodes.
        self._place = place
        self._uses_tls = uses_tls
        self._metadata = metadata
        self._attempts = attempts
        self._balancer = balancer
        self._lanes = lanes
        #: If the caller cancels the call, the lane is never reused, because its draw may have happened.
        self._lane = self._enter(lanes.take()) if call.needs_lane() else None
        self._may_renew = self._lane is not None
        #: The node to ask now.
        self.address = balancer.take(call.prefers_leader()) if place is None else place.address

    def _enter(self, lane: Lane) -> Lane:
        self._call.request.idempotency_key = lane.new_key()
        return lane

    def send(self, connection: Connection) -> Any:
        """Returns the response, or with grpc.aio an awaitable."""
        call = self._call
        if call.rpc != "GetNext":
            return getattr(connection.stub, call.rpc)(call.request, timeout=self.timeout_seconds(), metadata=self._metadata)
        queued_behind = 0 if self._place is None else self._place.queued_behind
        return connection.router(Attempt(call.request, self.timeout_seconds, self._metadata, queued_behind))

    def open(self, connection: Connection) -> Any:
        """Opens a server stream, without a deadline."""
        return getattr(connection.stub, self._call.rpc)(self._call.request, metadata=self._metadata)

    def timeout_seconds(self) -> Optional[float]:
        """The timeout for the response, or a stream's first one; None if there is none."""
        return self._attempts.timeout_seconds()

    def succeeded(self, answer: Any) -> Result:
        """Raises grpc.RpcError for None, which gRPC returns if the status is OK but the response is missing."""
        if answer is None:
            message = f"{self.address} sent an empty or unreadable response"
            raise FailedAttempt(FolioError("OUTCOME_UNKNOWN", message, request_id=self._call.request_id))
        self._balancer.has_reached_node = True
        self._balancer.succeeded(self.address, answer.at_leader if self._call.is_draw else None)
        if self._place is not None:
            self._place.at_leader = answer.at_leader
        if self._lane is not None:
            self._lanes.release(self._lane, None)
        return self._call.read(answer)

    def failed(self, failure: grpc.RpcError, connection: Connection) -> float:
        """Moves on to the next node.

        Returns:
            seconds to wait before the next attempt
        Raises:
            FolioError: if the call ends here
        """
        error = folio_error_of(failure, self.address, self._call.request_id)
        self._balancer.unsuccessful(self.address)
        if error.is_unreached:
            connection.failed_to_connect()
        if self._may_renew and is_late_turn(self._attempts.outcome(error)):
            # The cluster rejected the lane's key, and no attempt drew a number. Retry once with a new lane.
            self._may_renew = False
            self._lane = self._enter(self._lanes.renew())
            return 0.0
        if is_about_node(error):
            self._balancer.failed(self.address)
        elif self._place is not None:
            self._place.rejection = error.code
        self._balancer.has_reached_node |= not error.is_unreached
        pause_seconds = self._attempts.pause_seconds(error, self._balancer.has_reached_node)
        if pause_seconds is None:
            raise self._ended(error if self._attempts.reached_node else self._explained(error)) from failure
        self.address = self._balancer.take() if self._place is None else self._place.window.retry(self._place)
        return pause_seconds

    def closed(self, *, in_flight: bool = False) -> FolioError:
        """The error of a call whose client was closed, during an attempt or before one."""
        code: FolioErrorCode = "OUTCOME_UNKNOWN" if in_flight else "NOT_EXECUTED"
        return self._ended(FolioError(code, "the client is closed", request_id=self._call.request_id))

    def _ended(self, last: FolioError) -> FolioError:
        error = self._attempts.outcome(last)
        if self._lane is not None:
            self._lanes.release(self._lane, error)
        return self._call.with_advice(error)

    def _explained(self, error: FolioError) -> FolioError:
        """For a call that reached no node. gRPC's own message becomes the second line."""
        hint = explain_unreached(self._balancer.addresses, self._uses_tls, error.message, self._balancer.has_reached_node)
        return FolioError(error.code, f"{hint}\n{error.message}", request_id=error.request_id, is_unreached=True)
