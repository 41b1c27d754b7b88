"""Uses the client as servers do, and prints what happened. Parameters: the scenario and a node's address."""

import asyncio
import os
import signal
import sys
from datetime import date, datetime
from importlib.metadata import version
from uuid import UUID

scenario, address = sys.argv[1:]
if scenario == "gevent":
    from gevent import monkey

    monkey.patch_all()
if scenario == "fork_connected" and version("grpcio").startswith("1.51."):
    # As the README advises: this grpcio's own fork handler can deadlock the parent.
    os.environ["GRPC_ENABLE_FORK_SUPPORT"] = "0"

from folio_numbers import AsyncFolioClient, FolioClient, FolioError  # noqa: E402

folio = FolioClient([address])


def draw_in_child() -> None:
    if os.fork() == 0:
        # A child that hangs must not outlive the test.
        signal.alarm(30)
        try:
            print(FolioClient([address]).next("FORK").prefix, flush=True)
        except FolioError as error:
            print(error, flush=True)
        os._exit(0)
    os.wait()


def fork_unused() -> None:
    draw_in_child()


def fork_closed() -> None:
    with folio:
        folio.health()
    draw_in_child()


def fork_connected() -> None:
    folio.health()
    draw_in_child()
    print(folio.next("FORK").prefix)


def loops() -> None:
    client = AsyncFolioClient([address])

    async def draw_many() -> int:
        return len({drawn.counter for drawn in await asyncio.gather(*(client.next("LOOP") for _ in range(20)))})

    print(asyncio.run(draw_many()), asyncio.run(draw_many()))
    asyncio.run(client.close())


def gevent() -> None:
    from gevent import joinall, spawn, spawn_later

    # The event that one greenlet waits for comes only if the others keep running.
    waiting = spawn(lambda: next(folio.events(prefix="GREEN")).kind)
    draws = [spawn_later(0.2, folio.next, "GREEN") for _ in range(20)]
    joinall([waiting, *draws], raise_error=True)
    print(waiting.value, len({draw.value.counter for draw in draws}))


def types() -> None:
    for document in (UUID(int=1), 4711):
        folio.next("TYPE", document_ref=document, document_date=date.today())
        print(folio.next("TYPE", document_ref=str(document)).replayed)
    forgotten = asyncio.sleep(0)
    for wrong in ({"document_date": datetime.now()}, {"document_ref": forgotten}, {"document_ref": f"a-{forgotten}"}):
        try:
            folio.next("TYPE", **wrong)
        except FolioError as error:
            print(error.message)
    forgotten.close()


globals()[scenario]()
