"""What the tests of Tryton need from Folio."""

import datetime
import os
import uuid

from folio_numbers import FolioClient
from trytond.config import config

#: A limit that includes every draw.
TOMORROW = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(days=1)

config.update_etc(os.environ["TRYTOND_CONFIG"])
operator = FolioClient([config.get("folio", "addresses")], api_key=os.environ["FOLIO_API_KEY"])


def new_sequence(**settings):
    prefix = f"T{uuid.uuid4().hex[:8]}"
    usual = {"template": "{YYYY}-{SEQ:1}", "reset_rule": "yearly", "gap_policy": "reuse", "document_required": True}
    operator.update_config(prefix, {**usual, **settings}, allow_overlap=True)
    return prefix


def unsettled(prefix):
    """The state of each number that isn't confirmed."""
    issued = {one.first_full_number: "issued" for one in operator.unconfirmed(prefix, drawn_before=TOMORROW).numbers}
    return {**issued, **{gap.first_full_number: gap.state for gap in operator.gaps(prefix).gaps}}
