"""Lets any Tryton sequence take its numbers from Folio. It changes no document model."""

from trytond.ir.sequence import Sequence
from trytond.pool import Pool

from . import sequence


def register():
    if hasattr(Sequence, "get_many"):
        raise RuntimeError("sequence_folio is for Tryton 6.0. This version numbers with get_many, which would bypass Folio.")
    Pool.register(
        sequence.Sequence, sequence.SequenceStrict, sequence.SavedNumber, sequence.Cron, module="sequence_folio", type_="model"
    )
