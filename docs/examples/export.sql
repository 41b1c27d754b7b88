-- Exports your numbered invoices, for a first import, the month's end and a restore:
--
--   psql -X "$DATABASE_URL" --csv -f export.sql -v prefix=INV -v month=2026-12 > shop.csv
--
-- Without month, it exports every month, and without prefix, every sequence. '*:INV' means all tenants' INV.
-- Run it as a user that no row-level policy applies to. -X keeps your .psqlrc from changing the output.

-- Without these, psql exits with 0 after an error, and holds the whole list in memory.
\set ON_ERROR_STOP on
\set FETCH_COUNT 10000

\if :{?prefix} \else \set prefix '' \endif
\if :{?month} \else \set month '' \endif

SELECT number AS full_number, coalesce(to_char(dated, 'YYYY-MM-DD'), '') AS document_date, id AS document_ref,
  CASE WHEN is_void THEN 'void' ELSE 'valid' END AS status,
  substring(prefix FROM '[^:]*$') AS sequence, coalesce(substring(prefix FROM '(.*):'), '') AS tenant
FROM (
  -- For another table, change only the next line. Read the table itself, so that a mistake in a view shows up as a
  -- difference. Use false as the last column if you never cancel an invoice by voiding its number.
  SELECT id, prefix, number, dated, voided_at IS NOT NULL FROM invoices
) AS invoice (id, prefix, number, dated, is_void)
WHERE number <> ''
  AND (:'prefix' = '' OR prefix = :'prefix' OR (:'prefix' LIKE '*:%' AND :'prefix' = '*' || substring(prefix FROM ':[^:]*$')))
  AND (:'month' = '' OR (dated >= to_date(:'month', 'YYYY-MM') AND dated < to_date(:'month', 'YYYY-MM') + interval '1 month'));
