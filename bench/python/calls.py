"""Makes the calls of ../features/clients.ts with this checkout's blocking client."""

import json
import sys
from collections.abc import Iterator
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "clients/python/src"))

from folio_numbers import FolioClient, FolioError

address, api_key = sys.argv[1:]
with FolioClient([address], api_key=api_key) as client:
    for line in sys.stdin:
        call, failure = json.loads(line), ""
        try:
            result = getattr(client, call["method"])(*call["positional"], **call["options"])
            if isinstance(result, Iterator):
                for _ in result:
                    pass
        except FolioError as error:
            failure = f"{error.code}: {error}"
        print(json.dumps(failure), flush=True)
