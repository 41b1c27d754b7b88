"""A Flask program as the README describes it: the client is created on import, and first used in a request."""

import os

from flask import Flask

from folio_numbers import FolioClient

folio = FolioClient(os.environ["FOLIO_ADDRESSES"].split(","), api_key=os.environ["FOLIO_API_KEY"])
app = Flask(__name__)


@app.post("/numbers")
def number() -> dict[str, int]:
    # Without a document, so that the workers' generated keys must differ.
    return {"worker": os.getpid(), "counter": folio.next("FLASK").counter}
