"""Copies Tryton's databases. As a program, it creates the one that all tests start from."""

import contextlib
import os

import proteus.config
import psycopg2
from trytond import backend
from trytond.cache import Cache

MODULES = ["account_invoice", "sequence_folio"]
#: A database in which the modules are activated. Copying it is much faster than activating them again.
ACTIVATED = "activated"


def copy_database(source, target):
    with contextlib.closing(psycopg2.connect(dbname="postgres")) as connection:
        connection.autocommit = True
        cursor = connection.cursor()
        for name in (source, target):
            cursor.execute("SELECT 1 FROM pg_database WHERE datname = %s", [name])
            if cursor.fetchone():
                Cache.drop(name)
                backend.Database(name).close()
        cursor.execute(f'DROP DATABASE IF EXISTS "{target}" WITH (FORCE)')
        cursor.execute(f'CREATE DATABASE "{target}" TEMPLATE "{source}"')


def open_new_database():
    """Returns Proteus' configuration for a database that has the modules and no data."""
    copy_database(ACTIVATED, os.environ["DB_NAME"])
    return proteus.config.set_trytond()


if __name__ == "__main__":
    from trytond.tests.tools import activate_modules

    copy_database(activate_modules(MODULES).database_name, ACTIVATED)
