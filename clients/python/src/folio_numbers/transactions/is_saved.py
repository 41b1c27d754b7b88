"""Asks the application's database about rolled-back numbers before they are released."""

from __future__ import annotations

import asyncio
import threading
from concurrent.futures import Future
from functools import partial
from typing import Callable, Sequence

from ..records import DrawnNumber
from .caller import Caller, problem_of


async def ask_database(caller: Caller, numbers: Sequence[DrawnNumber]) -> tuple[list[DrawnNumber], list[DrawnNumber]]:
    """Returns the saved and the unsaved numbers, and reports those that mustn't be released. After a failure it asks no
    more, so a database that is down costs one deadline, not one for each number.
    """
    if caller.is_saved is None:
        return [], list(numbers)
    saved: list[DrawnNumber] = []
    unsaved: list[DrawnNumber] = []
    deadline_ms = caller.deadline_ms or caller.folio._deadline_ms
    try:
        for number in numbers:
            ask = partial(caller.is_saved, number)
            answer = await _in_task(caller, ask, deadline_ms) if caller.is_async else _in_thread(ask, deadline_ms)
            # The row (0,) would count as True, and a forgotten `return` as False.
            if not isinstance(answer, bool):
                raise TypeError(f"it must return True or False, not {type(answer).__name__}")
            (saved if answer else unsaved).append(number)
            if answer:
                await caller.report(problem_of("conflict", number, "was rolled back, but a committed row has it: check that row"))
    except Exception as error:
        for number in numbers[len(saved) + len(unsaved) :]:
            await caller.report(problem_of("unsettled", number, "is left for the settling job, because is_saved failed", error))
    return saved, unsaved


def _in_thread(ask: Callable[[], object], deadline_ms: float) -> object:
    """A blocking call can't be interrupted, so it runs in a thread that can be left behind."""
    answer: Future[object] = Future()

    def run() -> None:
        try:
            answer.set_result(ask())
        except Exception as error:
            answer.set_exception(error)

    thread = threading.Thread(target=run, name="folio-is-saved", daemon=True)
    thread.start()
    thread.join(min(deadline_ms / 1000, threading.TIMEOUT_MAX))
    if not answer.done():
        raise _no_answer(deadline_ms)
    return answer.result()


async def _in_task(caller: Caller, ask: Callable[[], object], deadline_ms: float) -> object:
    task = asyncio.ensure_future(caller.result(ask()))
    try:
        # `wait_for` would also wait for the cancellation, for which a driver may need the database.
        await asyncio.wait([task], timeout=deadline_ms / 1000)
    finally:
        task.cancel()
    if not task.done() or task.cancelled():
        raise _no_answer(deadline_ms)
    return task.result()


def _no_answer(deadline_ms: float) -> TimeoutError:
    return TimeoutError(f"no answer within {deadline_ms:g} ms")
