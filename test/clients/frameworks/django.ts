import { join } from "node:path";
import { withoutDjango } from "../../docs/afterwards/other-timers.js";
import { outputOf } from "../language.js";
import { editMigration, type Framework, recipeIn, writeFiles } from "./framework.js";

const { blocks, issue, copy } = recipeIn("python");
const [FIELDS = "", BACKFILL = "", GUARD = ""] = blocks;

const indented = (code: string, depth: number) => code.trim().replaceAll("\n", `\n${"    ".repeat(depth)}`);

const SETTINGS = `import os
SECRET_KEY = "test"
USE_TZ = True
INSTALLED_APPS = ["shop"]
DEFAULT_AUTO_FIELD = "django.db.models.AutoField"
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}}
`;

// Django's foreign keys are deferred, and PostgreSQL can't add an index while their checks are pending.
const MODELS = `from uuid import uuid4
from django.db import models
from django.db.models import Q

def provisional():
    return f"DRAFT-{uuid4().int % 10**12}"

class Customer(models.Model):
    pass

class Sale(models.Model):
    customer = models.ForeignKey(Customer, models.PROTECT)
    series = models.CharField(max_length=10, default="INV")
    status = models.TextField(default="draft")
    invoice_no = models.CharField(max_length=30, unique=True, default=provisional)
    invoice_date = models.DateField(null=True)
    total = models.IntegerField(default=100)
    created_at = models.DateTimeField(auto_now_add=True)
    updated_at = models.DateTimeField(auto_now=True)
    class Meta:
        db_table = "sales"
`;

const PROGRAM = `import sys
from uuid import uuid4
import django
from django.db import DatabaseError
from django.utils import timezone
django.setup()
from shop.models import Customer, Sale

sales = {}
for line in sys.stdin:
    verb, name, *ids = line.split()
    if ids:
        sales[name] = Sale.objects.get(pk=ids[0])
    if verb == "create":
        sales[name] = Sale(customer=Customer.objects.create())
    sale = copy = sales[name]
    if verb == "copy":
        copy.status = "draft"
        ${indented(copy, 2)}
    if verb == "issue":
        sale.status = "issued"
        ${indented(issue, 2)}
    if verb == "pay":
        sale.status = "paid"
    if verb == "reprice":
        sale.total = 999
    try:
        if verb not in ("load", "show"):
            sale.save()
    except DatabaseError as error:
        if "is final" not in str(error):
            raise
        print("rejected", flush=True)
        continue
    print(sale.invoice_no or "number pending" if verb == "show" else sale.pk, flush=True)
`;

export const django: Framework = {
  name: "Django",
  skip: withoutDjango,
  spell: (text) => text,
  project(cwd) {
    const python = { program: "/usr/bin/python3", cwd, env: { DJANGO_SETTINGS_MODULE: "settings" } };
    const migrations = join(cwd, "shop/migrations");
    // The input answers the question whether a field was renamed.
    const manage = (command: string) =>
      outputOf({ ...python, program: "sh", parameters: ["-c", `echo y | ${python.program} -B -m django ${command}`] });
    let models = MODELS;
    const generate = (changed: string) => {
      models = changed;
      writeFiles(cwd, { "shop/models.py": models });
      return manage("makemigrations shop");
    };
    return {
      migrations,
      program: { ...python, parameters: ["-B", "program.py"] },
      async create() {
        writeFiles(cwd, { "settings.py": SETTINGS, "shop/__init__.py": "", "program.py": PROGRAM });
        await generate(models);
        await manage("migrate");
      },
      async adopt() {
        const nullable = models.replace("unique=True, default=provisional", "null=True");
        await generate(nullable.replace(/class Meta:.*/s, `${indented(FIELDS, 1)}\n`));
        editMigration(migrations, / {8}migrations\.AddIndex\(/, (index) => BACKFILL + index);
        await manage("migrate");
      },
      async guard(sql) {
        writeFiles(migrations, { "guard.sql": sql });
        await manage("makemigrations --empty shop");
        editMigration(
          migrations,
          /^(.*) {4}]\n$/s,
          (text) => `from pathlib import Path\n${text.replace(/]\n$/, `${GUARD}]\n`)}`,
        );
        await manage("migrate");
        await manage("migrate shop 0002");
        await manage("migrate");
      },
      async widenAndRename() {
        writeFiles(cwd, { "program.py": PROGRAM.replaceAll(".status", ".state") });
        await generate(models.replace("max_length=30", "max_length=60").replace("status =", "state ="));
        await manage("migrate");
      },
      async addNote() {
        await generate(models.replace("class Meta:", "note = models.TextField(null=True)\n    class Meta:"));
        await manage("migrate");
      },
    };
  },
};
