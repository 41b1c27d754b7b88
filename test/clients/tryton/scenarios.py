"""Runs the scenarios of Tryton's account_invoice unchanged, with every invoice sequence in Folio. tryton.ts starts it."""

import doctest
import pathlib
import sys
import unittest
from unittest import mock

from databases import MODULES, open_new_database
from folio_setup import new_sequence, operator, unsettled
from proteus import Model
from trytond.tests import tools

# This needs the modules that trytond.tests has loaded.
from trytond.modules.account_invoice.tests import tools as invoice_tools

set_sequences = invoice_tools.set_fiscalyear_invoice_sequences
prefixes, numbered = [], []


def activate_modules(module):
    assert module in MODULES, module
    return open_new_database()


def set_folio_sequences(fiscalyear):
    sequence = set_sequences(fiscalyear).invoice_sequences[0].out_invoice_sequence
    # One scenario posts an invoice in the next year.
    sequence.folio_prefix = new_sequence(any_date=True)
    sequence.save()
    prefixes.append(sequence.folio_prefix)
    return fiscalyear


def check_numbers(test):
    """Folio has confirmed exactly the invoices' numbers, and has no gaps."""
    try:
        numbers = [invoice.number for invoice in Model.get("account.invoice").find([("number", "!=", None)])]
        confirmed = [event for prefix in prefixes for event in operator.validate(prefix=prefix).series]
        saved = sum(series.confirmed for series in confirmed)
        assert len(set(numbers)) == len(numbers) == saved, (numbers, confirmed)
        assert not any(map(unsettled, prefixes)), list(map(unsettled, prefixes))
        numbered.extend(numbers)
    finally:
        prefixes.clear()
        mock.patch.stopall()


tools.activate_modules = activate_modules
invoice_tools.set_fiscalyear_invoice_sequences = set_folio_sequences

files = sorted(map(str, pathlib.Path(invoice_tools.__file__).parent.glob("scenario_*.rst")))
suite = doctest.DocFileSuite(
    *files, module_relative=False, encoding="utf-8", tearDown=check_numbers, optionflags=doctest.REPORT_ONLY_FIRST_FAILURE
)
result = unittest.TextTestRunner().run(suite)
assert len(numbered) >= len(files), f"the scenarios only numbered {numbered}"
sys.exit(not result.wasSuccessful())
