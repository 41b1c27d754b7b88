"""Translates a failed RPC into a FolioError."""

from __future__ import annotations

import os
import re
from typing import Any, Mapping, Optional, Sequence, cast

import grpc
from google.protobuf.message import DecodeError

from .errors import FOLIO_ERROR_CODES, FolioError, FolioErrorCode
from .stubs.folio_client.status_details_pb2 import ErrorInfo, RetryInfo, Status

#: gRPC's messages for a call that never left this process, or that the node certainly didn't read. Every other loss
#: of a connection means that the outcome is unknown.
_NEVER_SENT = re.compile(
    r"failed to connect to all addresses|empty address list|(DNS|Name) resolution failed|errors resolving "
    r"|connections to all backends failing|.*RST_STREAM with error code 7\b"
)

#: The statuses without ErrorInfo that prove a rejection. Any other means that the outcome is unknown.
_CODE_OF_STATUS: Mapping[grpc.StatusCode, FolioErrorCode] = {
    grpc.StatusCode.INVALID_ARGUMENT: "VALIDATION_ERROR",
    grpc.StatusCode.UNAUTHENTICATED: "UNAUTHENTICATED",
    grpc.StatusCode.PERMISSION_DENIED: "FORBIDDEN",
    grpc.StatusCode.NOT_FOUND: "NOT_FOUND",
    grpc.StatusCode.UNIMPLEMENTED: "NOT_FOUND",
    grpc.StatusCode.FAILED_PRECONDITION: "CONFLICT",
    grpc.StatusCode.ABORTED: "PRECONDITION_FAILED",
    grpc.StatusCode.RESOURCE_EXHAUSTED: "PAYLOAD_TOO_LARGE",
}

#: gRPC also makes up these statuses for a reset stream or a broken response, perhaps after the node executed the call.
#: They count only with the text of a rejection.
_REJECTION_TEXTS: Mapping[grpc.StatusCode, str] = {
    # Gateways choose their own text. gRPC uses the excluded one for a reset with INADEQUATE_SECURITY.
    grpc.StatusCode.PERMISSION_DENIED: r"^(?!.*RST_STREAM)",
    grpc.StatusCode.UNIMPLEMENTED: r"(?i)^$|does not implement|unknown (service|method)|method not found|\b404\b",
    # A node's limit for requests. Any other limit may have been exceeded by the response.
    grpc.StatusCode.RESOURCE_EXHAUSTED: r"^Received message larger than max \(\d+ vs 1048576\)",
}


class FailedAttempt(grpc.RpcError):  # type: ignore[misc]
    """A failure that has no gRPC status: that of a draw on a stream, or a missing response."""

    def __init__(self, error: FolioError) -> None:
        super().__init__(error)
        self.error = error


def folio_error_of(
    error: Any, address: str, request_id: str, codes: Mapping[grpc.StatusCode, FolioErrorCode] = _CODE_OF_STATUS
) -> FolioError:
    """Args:
    error: a FailedAttempt, or a grpc.RpcError that has a status
    codes: of statuses without ErrorInfo
    """
    if isinstance(error, FailedAttempt):
        return error.error
    text = error.details() or ""
    details = _status_details(error.trailing_metadata() or ())
    if details is not None:
        info, retry_after_ms = details
        return FolioError(
            cast(FolioErrorCode, info.reason),
            text,
            field=info.metadata.get("field", ""),
            request_id=request_id,
            retry_after_ms=retry_after_ms,
            rejected=_positions(info.metadata.get("rejected", "")),
        )
    status = error.code()
    has_rejection_text = re.search(_REJECTION_TEXTS.get(status, ""), text)
    code: FolioErrorCode = codes.get(status, "OUTCOME_UNKNOWN") if has_rejection_text else "OUTCOME_UNKNOWN"
    if status is grpc.StatusCode.UNAVAILABLE and _NEVER_SENT.match(text):
        return FolioError("NOT_EXECUTED", f"{address}: {text}", request_id=request_id, is_unreached=True)
    return FolioError(code, f"{address}: {text}", request_id=request_id)


def _positions(text: str) -> tuple[int, ...]:
    """Reads the positions of a list's rejected items, such as "1,5-9"."""
    runs = re.findall(r"(\d{1,3})(?:-(\d{1,3}))?", text)
    return tuple(position for first, last in runs for position in range(int(first), int(last or first) + 1))


def _status_details(trailers: Any) -> Optional[tuple[ErrorInfo, Optional[float]]]:
    """Reads Folio's error details. None if they are missing or unreadable: then only the status counts."""
    encoded = next((value for name, value in trailers if name == "grpc-status-details-bin"), None)
    if encoded is None:
        return None
    info = ErrorInfo()
    retry_after_ms = None
    try:
        for detail in Status.FromString(encoded).details:
            if detail.type_url == "type.googleapis.com/google.rpc.ErrorInfo":
                info = ErrorInfo.FromString(detail.value)
            elif detail.type_url == "type.googleapis.com/google.rpc.RetryInfo":
                delay = RetryInfo.FromString(detail.value).retry_delay
                retry_after_ms = delay.seconds * 1000 + delay.nanos / 1e6
    except DecodeError:
        return None
    return (info, retry_after_ms) if info.domain == "folio" and info.reason in FOLIO_ERROR_CODES else None


def explain_unreached(addresses: Sequence[str], uses_tls: bool, message: str, has_reached_node: bool) -> str:
    """Names the likely cause when no node could be reached, from gRPC's message for the last attempt."""
    summary = f"No Folio node answers at {', '.join(addresses)}."
    is_certificate = re.search("certificate|peer name|hostname", message, re.IGNORECASE)
    # The addresses and options worked before, but a certificate can expire.
    if has_reached_node and not is_certificate:
        advice = "check that its nodes are running and that the network is up"
        return f"{summary} This client has reached the cluster before, so {advice}."
    proxy = _proxy_variable(addresses)
    if proxy is not None:
        return f"{summary} gRPC uses the proxy in {proxy}: to connect directly, add the host to no_proxy."
    if re.search("connection refused", message, re.IGNORECASE):
        start = 'To start one for development, run "npx folio-numbers cluster".'
        return f"{summary} If you have a cluster, check that it is running. {start}"
    if re.search("resol|address list|unreachable|no route|timed out|timeout", message, re.IGNORECASE):
        return f"{summary} Check the address and the network."
    if is_certificate:
        return f"{summary} A certificate was rejected: check the tls option."
    cause = "does not use TLS: remove the tls option" if uses_tls else "requires TLS: set the tls option"
    return f"{summary} Either this is not the gRPC port (9090 by default; 8080 is REST), or the node {cause}."


def _proxy_variable(addresses: Sequence[str]) -> Optional[str]:
    """The environment variable that makes gRPC use a proxy for one of the addresses, if any."""
    listed = os.environ.get("no_grpc_proxy") or os.environ.get("no_proxy") or ""
    exempt = tuple(host.strip() for host in listed.split(",") if host.strip())
    if all(address.rpartition(":")[0].endswith(exempt) for address in addresses):
        return None
    return next((name for name in ("grpc_proxy", "https_proxy", "http_proxy") if os.environ.get(name)), None)
