-- The columns that numbering needs, for PostgreSQL 13 or later. Add your own, such as the date of supply.
-- docs/number-rows.md explains them, and how to adapt an existing table.
CREATE TABLE invoices (
  id        uuid PRIMARY KEY DEFAULT gen_random_uuid(), -- never a serial, which recurs after a restore
  prefix    text NOT NULL, -- its sequence, such as INV or acme:CN
  final_at  timestamptz,   -- NULL: a draft
  dated     date,          -- NULL: the day on which it is numbered. Leave it NULL in a chronological sequence
  number    text,
  voided_at timestamptz    -- set it if you cancel the invoice by voiding its number
);

CREATE UNIQUE INDEX invoices_numbered ON invoices (prefix, number) WHERE number IS NOT NULL;
CREATE INDEX invoices_waiting ON invoices (final_at, id) WHERE number IS NULL OR number = '';
CREATE INDEX invoices_latest ON invoices (prefix, final_at, id) WHERE number <> '';

-- A final invoice may already have a number in Folio, so deleting or reopening it would leave a gap.
-- The trigger also rejects an ORM's save() of a stale object, which would erase the number.
-- If you add site, partition or document_type, compare them beside the prefix.
CREATE OR REPLACE FUNCTION keep_final() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF TG_OP = 'DELETE'
    OR NEW.final_at IS NULL
    OR (NEW.id, NEW.prefix) <> (OLD.id, OLD.prefix)
    OR (OLD.number <> '' AND (NEW.number IS DISTINCT FROM OLD.number OR NEW.dated IS NULL))
  THEN
    RAISE 'invoice % is final', OLD.id;
  END IF;
  RETURN NEW;
END $$;

CREATE TRIGGER keep_final BEFORE UPDATE OR DELETE ON invoices
  FOR EACH ROW WHEN (OLD.final_at IS NOT NULL) EXECUTE FUNCTION keep_final();
