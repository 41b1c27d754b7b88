"""Splits an import into calls of a thousand numbers, and sums up their results."""

from __future__ import annotations

import re
from dataclasses import replace
from typing import Optional, Sequence

from . import calls, options, records
from .errors import FolioError

NUMBERS_PER_CALL = 1000


class Importing:
    def __init__(
        self, prefix: str, numbers: Sequence[options.OldNumber], reason: str, given: options.ImportOptions
    ) -> None:
        self._prefix = prefix
        self._numbers = numbers
        self._reason = reason
        self._given = given
        self._begin = 0
        self._end = 0
        self._series: dict[tuple[str, str], records.ImportedSeries] = {}
        self._taken_over = 0
        self._repeated = 0

    def next_call(self) -> Optional[calls.Call[records.ImportedNumbers]]:
        """None once all numbers were sent. An empty list is sent too, for the node to reject."""
        if 0 < self._end >= len(self._numbers):
            return None
        self._begin = self._end
        self._end += NUMBERS_PER_CALL
        behind = [one.last_full_number for one in self._series.values()] if self._given.get("dry_run") else []
        numbers = self._numbers[self._begin : self._end]
        return calls.import_numbers(self._prefix, numbers, behind, self._reason, self._given)

    def take(self, imported: records.ImportedNumbers) -> None:
        self._taken_over += imported.taken_over
        self._repeated += imported.repeated
        for one in imported.series:
            before = self._series.get((one.period, one.scope_key))
            self._series[one.period, one.scope_key] = one if before is None else _joined(before, one)

    def result(self) -> records.ImportedNumbers:
        return records.ImportedNumbers(self._taken_over, self._repeated, tuple(self._series.values()))

    def failure(self, error: FolioError) -> FolioError:
        """Turns an index within one call into the index within the whole list."""

        def in_list(text: str) -> str:
            return re.sub(r"^numbers/(\d+)", lambda index: f"numbers/{self._begin + int(index[1])}", text)

        return FolioError(
            error.code,
            in_list(error.message),
            field=in_list(error.field),
            request_id=error.request_id,
            retry_after_ms=error.retry_after_ms,
        )


def _joined(before: records.ImportedSeries, after: records.ImportedSeries) -> records.ImportedSeries:
    return replace(
        before,
        last_full_number=after.last_full_number,
        count=before.count + after.count,
        missing=before.missing + after.missing,
    )
