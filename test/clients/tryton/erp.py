"""A Tryton database to post invoices in. As a program, it posts one and dies: erp.py DATABASE INVOICE MOMENT"""

import datetime
import os
import signal
import sys
from decimal import Decimal
from unittest import mock

from databases import copy_database, open_new_database
from folio_setup import TOMORROW
from trytond.pool import Pool
from trytond.transaction import Transaction

#: The fiscal years are this one and the next. Both are over, so Folio accepts all their dates.
YEAR = datetime.date.today().year - 2
TEMPLATE = "books"


def create_template():
    """Creates a company with two fiscal years, which each test copies."""
    from proteus import Model

    config = open_new_database()
    from trytond.modules.account.tests.tools import create_chart, create_fiscalyear
    from trytond.modules.account_invoice.tests.tools import set_fiscalyear_invoice_sequences
    from trytond.modules.company.tests.tools import create_company, get_company

    create_company()
    company = get_company()
    company.cancel_invoice_out = True
    company.save()
    for year in (YEAR, YEAR + 1):
        set_fiscalyear_invoice_sequences(create_fiscalyear(company, today=datetime.date(year, 1, 1))).click("create_period")
    create_chart(company)
    Model.get("party.party")(name="Customer").save()
    copy_database(config.database_name, TEMPLATE)


class Erp:
    def __init__(self, database):
        self.database = database
        self.pool = Pool(database)
        if database not in Pool.database_list():
            self.pool.init()
        self.Invoice = self.pool.get("account.invoice")

    @classmethod
    def create(cls, database, prefix):
        copy_database(TEMPLATE, database)
        erp = cls(database)
        erp.use(prefix)
        return erp

    def use(self, prefix):
        with self.transaction():
            Sequence = self.pool.get("ir.sequence.strict")
            Sequence.write(Sequence.search([]), {"folio_prefix": prefix})

    def transaction(self):
        """It has its own connection, so one that begins inside another acts like a second worker."""
        return Transaction(new=True).start(self.database, 1, context={"company": 1, "_skip_warnings": True})

    def draft(self, month, day, year=YEAR):
        with self.transaction():
            (party,) = self.pool.get("party.party").search([("name", "=", "Customer")])
            Account = self.pool.get("account.account")
            (revenue,) = Account.search([("type.revenue", "=", True)], limit=1)
            invoice = self.Invoice(type="out", party=party, invoice_date=datetime.date(year, month, day))
            invoice.on_change_type()
            invoice.on_change_party()
            (invoice.account,) = Account.search([("type.receivable", "=", True)], limit=1)
            invoice.lines = [{"quantity": 1, "unit_price": Decimal(10), "account": revenue.id}]
            invoice.save()
            return invoice.id

    def redate(self, invoice, month, day, year=YEAR):
        with self.transaction():
            self.Invoice.write([self.Invoice(invoice)], {"invoice_date": datetime.date(year, month, day)})

    def post_uncommitted(self, *invoices):
        self.Invoice.post(self.Invoice.browse(invoices))

    def post(self, *invoices):
        with self.transaction():
            self.post_uncommitted(*invoices)

    def close_journal(self, invoice):
        """Makes postings in that invoice's month fail after their draw."""
        with self.transaction():
            invoice, JournalPeriod = self.Invoice(invoice), self.pool.get("account.journal.period")
            period = self.pool.get("account.period").find(1, date=invoice.invoice_date)
            JournalPeriod.close(JournalPeriod.create([{"journal": invoice.journal.id, "period": period}]))

    def numbers(self):
        """The invoices' numbers, in the order of their dates."""
        with self.transaction():
            order = [("invoice_date", "ASC"), ("number", "ASC")]
            return [invoice.number for invoice in self.Invoice.search([("number", "!=", None)], order=order)]

    def settle(self, **options):
        with self.transaction():
            self.pool.get("sequence_folio.number").settle(drawn_before=TOMORROW, **options)


def die(*_):
    os.kill(os.getpid(), signal.SIGKILL)


if __name__ == "__main__":
    database, invoice, moment = sys.argv[1:]
    erp = Erp(database)
    hook = {"before the commit": "tpc_begin", "before the confirm": "tpc_finish"}[moment]
    with mock.patch(f"trytond.modules.sequence_folio.transaction.FolioDataManager.{hook}", die):
        erp.post(int(invoice))
