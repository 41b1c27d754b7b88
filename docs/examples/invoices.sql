-- The table that invoices.mts uses.
CREATE TABLE invoices (
  id     uuid PRIMARY KEY,
  dated  date NOT NULL DEFAULT current_date,
  amount numeric(12, 2) NOT NULL,
  number text UNIQUE, -- NULL: a draft
  dropped boolean NOT NULL DEFAULT false
);
