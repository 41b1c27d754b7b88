-- The tables that invoices.mts uses.
CREATE TABLE companies (
  id   text PRIMARY KEY, -- its tenant id in Folio
  name text NOT NULL
);

CREATE TABLE invoices (
  id      uuid PRIMARY KEY,
  company text NOT NULL REFERENCES companies,
  dated   date NOT NULL DEFAULT current_date,
  amount  numeric(12, 2) NOT NULL,
  number  text, -- NULL: a draft
  dropped boolean NOT NULL DEFAULT false,
  UNIQUE (company, number)
);
