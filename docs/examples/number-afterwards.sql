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

-- A final invoice can't be deleted, become a draft again, or change its contents.
-- Add the columns that the customer sees, such as the total, to both lists in keep_contents. So too site, partition and
-- document_type, if you have them. Keep the triggers' names: they run in alphabetical order, and keep_final must run
-- after keep_contents. docs/reference/number-rows.md#the-triggers has their limits.
CREATE OR REPLACE FUNCTION is_final() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'this invoice is final'; END $$;
CREATE TRIGGER keep_row BEFORE DELETE ON invoices FOR EACH ROW WHEN (OLD.final_at IS NOT NULL) EXECUTE FUNCTION is_final();
CREATE TRIGGER keep_contents BEFORE UPDATE ON invoices FOR EACH ROW WHEN (OLD.final_at IS NOT NULL AND (NEW.final_at IS NULL
  OR (NEW.id, NEW.prefix) IS DISTINCT FROM (OLD.id, OLD.prefix))) EXECUTE FUNCTION is_final();

-- A final invoice also keeps its number.
CREATE OR REPLACE FUNCTION keep_final() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF TG_OP = 'DELETE'
    OR (NEW.id, NEW.prefix) IS DISTINCT FROM (OLD.id, OLD.prefix)
    OR (OLD.number <> '' AND NEW.number NOT IN ('', OLD.number))
  THEN
    RAISE 'invoice % is final', OLD.id;
  END IF;
  -- An ORM that saves a stale object writes its empty values back. The save succeeds, but these columns are kept.
  IF OLD.number <> '' THEN NEW.number = OLD.number; END IF;
  -- Only the date of an invoice that is still waiting can be cleared on purpose, so that Folio chooses it.
  IF OLD.number <> '' OR NEW.final_at IS NULL THEN NEW.dated = coalesce(NEW.dated, OLD.dated); END IF;
  NEW.final_at = coalesce(NEW.final_at, OLD.final_at);
  RETURN NEW;
END $$;

CREATE TRIGGER keep_final BEFORE UPDATE OR DELETE ON invoices
  FOR EACH ROW WHEN (OLD.final_at IS NOT NULL) EXECUTE FUNCTION keep_final();
