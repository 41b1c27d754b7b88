"""Lets any Tryton sequence take its numbers from Folio. It changes no document model."""

from trytond.pool import Pool

from . import sequence


def register():
    Pool.register(
        sequence.Sequence, sequence.SequenceStrict, sequence.SavedNumber, sequence.Cron, module="sequence_folio", type_="model"
    )
