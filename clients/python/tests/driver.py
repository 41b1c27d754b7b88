"""Lets test/clients run ../../behaviours.yaml with the Python client. It reads one call per JSON line from stdin, and
writes each outcome as a JSON line. Calls run concurrently, so a number matches outcomes to calls. With the argument
`asyncio` it drives AsyncFolioClient.
"""

import asyncio
import json
import os
import sys
import traceback
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, is_dataclass
from itertools import cycle, islice
from typing import Any

from folio_numbers import AsyncFolioClient, FolioClient, FolioError, RetryLimits, TlsOptions
from transaction_calls import TransactionCalls

environment = dict(os.environ)
with_asyncio = sys.argv[1:] == ["asyncio"]
transaction_calls = TransactionCalls()


def token_function(tokens: list[Any]) -> Any:
    """Returns each token in turn. None stands for a failure."""
    turns = cycle(tokens)

    def fresh() -> str:
        if (token := next(turns)) is None:
            raise RuntimeError("a secret")
        return token

    async def fresh_async() -> str:
        return fresh()

    return fresh_async if with_asyncio else fresh


def opened(options: dict[str, Any]) -> Any:
    if "tokens" in options:
        options["token"] = token_function(options.pop("tokens"))
    if "attempts_max" in options:
        options["retry"] = RetryLimits(attempts_max=options.pop("attempts_max"))
    if isinstance(options.get("tls"), dict):
        options["tls"] = TlsOptions(**options["tls"])
    return AsyncFolioClient(**options) if with_asyncio else FolioClient(**options)


def tell(number: int, outcome: dict[str, Any]) -> None:
    print(json.dumps([number, outcome]), flush=True)


def plain(answer: Any) -> Any:
    if isinstance(answer, (list, tuple)):
        return [plain(one) for one in answer]
    return asdict(answer) if is_dataclass(answer) else answer


async def taken(client: Any, take: int, **fields: Any) -> list[Any]:
    if not with_asyncio:
        return await asyncio.to_thread(lambda: list(islice(client.events(**fields), take)))
    events = client.events(**fields)
    first = [await events.__anext__() for _ in range(take)]
    await events.aclose()
    return first


async def exported(client: Any, **fields: Any) -> list[str]:
    if not with_asyncio:
        return await asyncio.to_thread(lambda: list(client.export_records(**fields)))
    return [record async for record in client.export_records(**fields)]


async def run(client: Any, number: int, call: str, fields: dict[str, Any]) -> None:
    try:
        if call == "events":
            tell(number, {"answer": plain(await taken(client, **fields))})
            return
        if call == "export_records":
            tell(number, {"answer": await exported(client, **fields)})
            return
        if call.startswith("transactions."):
            method = getattr(transaction_calls, call.partition(".")[2])
            tell(number, {"answer": plain(await (method(client, **fields) if call.endswith(".open") else method(**fields)))})
            return
        method = getattr(client, call)
        answer = await (method(**fields) if with_asyncio else asyncio.to_thread(method, **fields))
        tell(number, {"answer": plain(answer)})
    except FolioError as error:
        tell(number, {"error": {name: plain(value) for name, value in vars(error).items()}})
    except BaseException:
        # A client raises FolioError only. Without this line, the test would wait for an outcome forever.
        tell(number, {"error": {"code": "not a FolioError", "message": traceback.format_exc()}})


async def main() -> None:
    # Each blocking call needs a thread, and the overload tests make over a thousand calls at once.
    asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(2048))
    client = None
    in_flight = set()
    while line := await asyncio.to_thread(sys.stdin.readline):
        number, call, fields = json.loads(line)
        if call == "environment":
            for name in {*os.environ, *fields}:
                if value := {**environment, **fields}.get(name):
                    os.environ[name] = value
                else:
                    os.environ.pop(name, None)
            tell(number, {"answer": None})
        elif call == "client":
            try:
                client = opened(fields)
                tell(number, {"answer": None})
            except FolioError as error:
                tell(number, {"error": vars(error)})
        else:
            task = asyncio.create_task(run(client, number, call, fields))
            in_flight.add(task)
            task.add_done_callback(in_flight.discard)


asyncio.run(main())
