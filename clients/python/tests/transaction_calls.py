"""The driver's calls for test/clients/transactions.ts, which describes them."""

import asyncio
import threading
from contextlib import asynccontextmanager, contextmanager
from dataclasses import asdict

from folio_numbers import AsyncFolioClient, AsyncFolioTransactions, FolioTransactions


class Planted(Exception):
    """A failure of the application or its database."""


def plain_problem(problem):
    names = {"kind": problem.kind, "prefix": problem.prefix, "full_number": problem.full_number}
    return {**names, "message": problem.message, "request_id": getattr(problem.cause, "request_id", "")}


def scripted_is_saved(rows, is_async):
    def is_saved(number):
        row = rows[number.counter - 1]
        if row == "fails":
            raise Planted("the database is down")
        if row == "hangs":
            threading.Event().wait()
        return None if row == "bug" else row == "saved"

    async def is_saved_async(number):
        if rows[number.counter - 1] == "hangs":
            await asyncio.Event().wait()
        return is_saved(number)

    return is_saved_async if is_async else is_saved


class TransactionCalls:
    def __init__(self):
        self._problems, self._attempts, self._drawn = [], {}, {}

    async def _call(self, method, *arguments, **options):
        if self._is_async:
            return await method(*arguments, **options)
        return await asyncio.to_thread(method, *arguments, **options)

    async def open(self, client, on_problem_fails=False, rows=None, **options):
        def on_problem(problem):
            self._problems.append(plain_problem(problem))
            if on_problem_fails:
                raise Planted("on_problem")

        self._is_async = isinstance(client, AsyncFolioClient)
        kind = AsyncFolioTransactions if self._is_async else FolioTransactions
        if rows is not None:
            options["is_saved"] = scripted_is_saved(rows, self._is_async)
        self._transactions = kind(client, on_problem=on_problem, **options)

    async def problems(self):
        problems, self._problems = self._problems, []
        return problems

    async def begin(self, attempt):
        self._attempts[attempt] = self._transactions.begin()

    async def next(self, attempt, **options):
        number = await self._call(self._attempts[attempt].next, **options)
        self._drawn[number.full_number] = number
        return number

    async def discard(self, attempt, full_number):
        await self._call(self._attempts[attempt].discard, self._drawn[full_number])

    async def hook(self, attempt, hook):
        method = getattr(self._attempts[attempt], hook)
        return method() if hook == "committing" else await self._call(method)

    async def run(self, draws, fails):
        outcome = {"numbers": [], "calls": [], "error": ""}

        def step(name):
            outcome["calls"].append(name)
            if name in fails:
                raise Planted(name)

        @contextmanager
        def transaction():
            try:
                yield
            except Exception:
                step("rollback")
                raise
            step("commit")

        @asynccontextmanager
        async def async_transaction():
            with transaction():
                yield

        def run_blocking():
            with self._transactions.run(transaction()) as attempt:
                outcome["numbers"] = [attempt.next(**options).full_number for options in draws]
                step("body")

        async def run_async():
            async with self._transactions.run(async_transaction()) as attempt:
                outcome["numbers"] = [(await attempt.next(**options)).full_number for options in draws]
                step("body")

        try:
            await self._call(run_async if self._is_async else run_blocking)
        except Planted as error:
            outcome["error"] = str(error)
        return outcome

    async def settle(self, prefix, fates, **options):
        asked = []

        def look_up(number):
            asked.append(asdict(number))
            answers = fates[number.full_number]
            answer = answers.pop(0) if len(answers) > 1 else answers[0]
            if answer == "fails":
                raise Planted("the database is down")
            return answer

        async def look_up_async(number):
            return look_up(number)

        settled = await self._call(self._transactions.settle, prefix, look_up_async if self._is_async else look_up, **options)
        lists = {name: [one.full_number for one in getattr(settled, name)] for name in ("confirmed", "voided", "pending")}
        return {**lists, "problems": [plain_problem(one) for one in settled.problems], "asked": asked}
