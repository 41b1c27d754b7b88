-- The columns that numbering needs, for PostgreSQL 13 or later. Add your own, such as the date of supply.
-- docs/number-rows.md explains them.
CREATE TABLE invoices (
  id        uuid PRIMARY KEY DEFAULT gen_random_uuid(), -- never a serial, which recurs after a restore
  prefix    text NOT NULL, -- its sequence, such as INV or acme:CN
  final_at  timestamptz,   -- NULL: a draft. Set it to clock_timestamp(), because now() is the same for a whole transaction
  dated     date,          -- NULL: the day on which it is numbered. Leave it NULL in a chronological sequence
  number    text,
  voided_at timestamptz    -- set it if you cancel the invoice by voiding its number
);

CREATE UNIQUE INDEX invoices_numbered ON invoices (prefix, number) WHERE number IS NOT NULL;
CREATE INDEX invoices_waiting ON invoices (final_at, id) WHERE number IS NULL OR number = '';
CREATE INDEX invoices_latest ON invoices (prefix, final_at, id) WHERE number <> '';

-- The rest is what `folio table guard invoices --free ''` prints. It also freezes the columns that you add, so run that
-- command again for those that may change, such as a status. docs/reference/number-rows.md#the-guard has the rules.

-- Folio's guard: a final row can't be deleted, and only the columns that you named can change.
-- Don't edit this SQL. Print it again with folio table guard. It is safe to run again.
CREATE OR REPLACE FUNCTION folio_guard_v1() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  final_at  text = TG_ARGV[0];
  number    text = TG_ARGV[1];
  dated     text = TG_ARGV[2];
  voided_at text = TG_ARGV[3];
  once    text[] = TG_ARGV[4]::text[] || number || dated; -- can be filled later, and then stay
  free    text[] = TG_ARGV[5];                            -- can always change
  allowed text[] = regexp_split_to_array(trim(current_setting('folio.allow', true)), ' *, *');
  new_copy record = NEW; -- to_jsonb(NEW) itself would make PostgreSQL store every large value again
  was jsonb; wanted jsonb; col text; was_empty boolean; erases boolean;
BEGIN
  IF TG_OP <> 'UPDATE' THEN
    IF TG_OP = ANY (allowed) THEN RETURN OLD; END IF;
    RAISE check_violation USING MESSAGE = 'final invoices must stay in ' || TG_TABLE_NAME || ', so ' || TG_OP || ' is rejected',
      HINT = 'To empty a table in tests, set folio.allow to DELETE,TRUNCATE.';
  END IF;
  was = to_jsonb(OLD) - (free || allowed);
  wanted = to_jsonb(new_copy) - (free || allowed);
  IF wanted = was THEN RETURN NEW; END IF;
  -- Each changed column. Generated ones are left out, because PostgreSQL only computes them after this trigger.
  FOR col, was_empty, erases IN
    SELECT attname, was -> attname IN ('null', '""'), wanted -> attname IN ('null', '""') FROM pg_attribute
    WHERE attrelid = TG_RELID AND attgenerated = '' AND wanted -> attname <> was -> attname
  LOOP
    -- NULL and '' count as the same, because forms and Django's FileField turn one into the other.
    CONTINUE WHEN was_empty AND (erases OR col = ANY (once || voided_at));
    -- The date can be corrected until there is a number.
    CONTINUE WHEN col = dated AND was -> number IN ('null', '""');
    -- A stale save would erase the number, and a double click would move final_at. Both succeed, and the value stays.
    IF (erases AND col = ANY (once)) OR (NOT erases AND col IN (final_at, voided_at)) THEN
      NEW = jsonb_populate_record(NEW, jsonb_build_object(col, was -> col));
      RAISE NOTICE USING MESSAGE = 'this invoice is final, so it keeps its ' || col;
    ELSE
      RAISE check_violation USING MESSAGE = 'this invoice is final, so its ' || col || ' cannot change',
        COLUMN = col, TABLE = TG_TABLE_NAME,
        HINT = 'Load it again. If this column is meant to change, add it to --free of folio table guard.';
    END IF;
  END LOOP;
  RETURN NEW;
END $$;

-- The arguments: final_at, the number, the date, voided_at, the columns that are filled once, and the free columns.
DROP TRIGGER IF EXISTS zz_folio_guard ON "invoices";
CREATE TRIGGER zz_folio_guard BEFORE UPDATE OR DELETE ON "invoices"
  FOR EACH ROW WHEN (OLD."final_at" IS NOT NULL)
  EXECUTE FUNCTION folio_guard_v1('final_at', 'number', 'dated', 'voided_at', '{}', '{}');
DROP TRIGGER IF EXISTS zz_folio_truncate ON "invoices";
CREATE TRIGGER zz_folio_truncate BEFORE TRUNCATE ON "invoices" EXECUTE FUNCTION folio_guard_v1();
