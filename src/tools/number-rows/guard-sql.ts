// The SQL of the guard: one function for all tables, and two triggers. docs/reference/number-rows.md#the-guard has its
// rules. Users keep this text in their migrations, so a function that behaves differently needs a new name.

import pg from "pg";

export const GUARD_FUNCTION = "folio_guard_v1";
/** Triggers run in alphabetical order, and this one must see what the user's own have done. */
export const ROW_TRIGGER = "zz_folio_guard";
export const TRUNCATE_TRIGGER = "zz_folio_truncate";

/** The arguments of the row trigger, which are all names of columns. */
export interface Guard {
  readonly finalAt: string;
  readonly number: string;
  readonly dated: string;
  /** "" if there is none. */
  readonly voidedAt: string;
  readonly fillOnce: readonly string[];
  readonly free: readonly string[];
}

export interface TableName {
  readonly name: string;
  /** null if the search path finds the table. */
  readonly schema: string | null;
}

const FUNCTION_BODY = `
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
END `;

/** It has no BEGIN or COMMIT, because a migration has its own transaction. */
export function guardSql({ name, schema }: TableName, guard: Guard): string {
  const inSchema = schema === null ? "" : `${pg.escapeIdentifier(schema)}.`;
  const [table, guardFunction] = [inSchema + pg.escapeIdentifier(name), inSchema + GUARD_FUNCTION];
  const { finalAt, number, dated, voidedAt, fillOnce, free } = guard;
  const values = [finalAt, number, dated, voidedAt, arrayText(fillOnce), arrayText(free)];
  const drop = (trigger: string) => `DROP TRIGGER IF EXISTS ${trigger} ON ${table};`;
  return `-- Folio's guard: a final row can't be deleted, and only the columns that you named can change.
-- Don't edit this SQL. Print it again with folio table guard. It is safe to run again.
CREATE OR REPLACE FUNCTION ${guardFunction}() RETURNS trigger LANGUAGE plpgsql AS $$${FUNCTION_BODY}$$;

-- The arguments: final_at, the number, the date, voided_at, the columns that are filled once, and the free columns.
${drop(ROW_TRIGGER)}
CREATE TRIGGER ${ROW_TRIGGER} BEFORE UPDATE OR DELETE ON ${table}
  FOR EACH ROW WHEN (OLD.${pg.escapeIdentifier(finalAt)} IS NOT NULL)
  EXECUTE FUNCTION ${guardFunction}(${values.map(pg.escapeLiteral).join(", ")});
${drop(TRUNCATE_TRIGGER)}
CREATE TRIGGER ${TRUNCATE_TRIGGER} BEFORE TRUNCATE ON ${table} EXECUTE FUNCTION ${guardFunction}();
`;
}

function arrayText(names: readonly string[]): string {
  return `{${names.map((name) => `"${name.replace(/["\\]/g, "\\$&")}"`).join()}}`;
}
