"""The only exception that calls raise."""

from __future__ import annotations

from typing import Literal, Optional, get_args

FolioErrorCode = Literal[
    "VALIDATION_ERROR",
    "UNAUTHENTICATED",
    "FORBIDDEN",
    "NOT_FOUND",
    "METHOD_NOT_ALLOWED",
    "REQUEST_TIMEOUT",
    "CONFLICT",
    "EXHAUSTED",
    "PRECONDITION_FAILED",
    "PAYLOAD_TOO_LARGE",
    "UNSUPPORTED_MEDIA_TYPE",
    "IDEMPOTENCY_MISMATCH",
    "RATE_LIMIT_EXCEEDED",
    "HEADERS_TOO_LARGE",
    "INTERNAL_ERROR",
    "NOT_EXECUTED",
    "OUTCOME_UNKNOWN",
]
FOLIO_ERROR_CODES: frozenset[str] = frozenset(get_args(FolioErrorCode))


class FolioError(Exception):
    """Why a call did not succeed.

    NOT_EXECUTED: nothing happened, so it is safe to retry.
    OUTCOME_UNKNOWN: it may have happened, so retry with the same document or idempotency key.
    """

    def __init__(
        self,
        code: FolioErrorCode,
        message: str,
        *,
        field: str = "",
        request_id: str = "",
        retry_after_ms: Optional[float] = None,
        idempotency_key: Optional[str] = None,
        is_unreached: bool = False,
        rejected: tuple[int, ...] = (),
    ) -> None:
        super().__init__(code, message)
        self.code = code
        self.message = message
        #: The request field that caused the error; "" if there is no single one.
        self.field = field
        #: The id to search for in the node's logs; "" if the call carried none.
        self.request_id = request_id
        #: Only with NOT_EXECUTED and RATE_LIMIT_EXCEEDED: when a retry may succeed.
        self.retry_after_ms = retry_after_ms
        #: The key to retry with, if the outcome is unknown and the call had one.
        self.idempotency_key = idempotency_key
        #: No connection to a node was made.
        self.is_unreached = is_unreached
        #: If a list was only partly executed: the positions of its rejected items, counting from 0. Otherwise empty.
        self.rejected = rejected

    def __str__(self) -> str:
        return f"{self.code}: {self.message}"
