"""What a failed RPC means."""

from __future__ import annotations

import re
from typing import Any, Mapping, Optional, cast

import grpc
from google.protobuf.message import DecodeError

from .errors import FOLIO_ERROR_CODES, FolioError, FolioErrorCode
from .stubs.folio_client.status_details_pb2 import ErrorInfo, RetryInfo, Status

#: What gRPC says of a call that never left this process, or that the node certainly did not look at. Every other loss
#: of a connection leaves the fate of the call open.
_NEVER_SENT = re.compile(
    r"failed to connect to all addresses|empty address list|(DNS|Name) resolution failed|errors resolving "
    r"|.*RST_STREAM with error code 7\b"
)

#: Statuses without ErrorInfo: from gRPC itself, a proxy, or a server that is not Folio. All others leave the fate of
#: the call open.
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


class FailedDraw(grpc.RpcError):  # type: ignore[misc]
    """What a draw on a stream fails with: it has no status of its own."""

    def __init__(self, error: FolioError) -> None:
        super().__init__(error)
        self.error = error


def folio_error_of(
    error: Any, address: str, request_id: str, codes: Mapping[grpc.StatusCode, FolioErrorCode] = _CODE_OF_STATUS
) -> FolioError:
    """Args:
    error: a FailedDraw, or a grpc.RpcError that has a status
    codes: of statuses without ErrorInfo
    """
    if isinstance(error, FailedDraw):
        return error.error
    sentence = error.details() or ""
    details = _status_details(error.trailing_metadata() or ())
    if details is not None:
        info, retry_after_ms = details
        return FolioError(
            cast(FolioErrorCode, info.reason),
            sentence,
            field=info.metadata.get("field", ""),
            request_id=request_id,
            retry_after_ms=retry_after_ms,
        )
    status = error.code()
    code = codes.get(status, "OUTCOME_UNKNOWN")
    if status is grpc.StatusCode.UNAVAILABLE and _NEVER_SENT.match(sentence):
        return FolioError("NOT_EXECUTED", f"{address}: {sentence}", request_id=request_id, is_unreached=True)
    return FolioError(code, f"{address}: {sentence}", request_id=request_id)


def _status_details(trailers: Any) -> Optional[tuple[ErrorInfo, Optional[float]]]:
    """Folio's own word on the error; None if there is none, or none that can be read: then the status alone counts."""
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
