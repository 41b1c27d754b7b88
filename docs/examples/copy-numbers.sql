-- The tables that copy-numbers.mts fills.
CREATE TABLE numbers (
  prefix text,
  period text,
  scope text,
  epoch bigint,
  counter bigint,
  full_number text NOT NULL,
  state text NOT NULL, -- drawn, takenOver, reserved, confirmed, released or voided
  document_ref text NOT NULL,
  changed_at timestamptz NOT NULL,
  free_at timestamptz, -- when a reservation expires
  position bigint NOT NULL, -- of the event that last changed the row
  PRIMARY KEY (prefix, period, scope, epoch, counter)
);

-- The same, with expired reservations shown as released.
CREATE VIEW numbers_now AS
SELECT *, CASE WHEN state = 'reserved' AND free_at <= now() THEN 'released' ELSE state END AS state_now FROM numbers;

-- The cursor of every event that was copied, numbered from 1.
CREATE TABLE numbers_cursors (position bigint PRIMARY KEY, cursor text NOT NULL);

-- Every version of every row, so that changes can be rolled back after Folio is restored from a backup.
CREATE TABLE numbers_history (LIKE numbers, PRIMARY KEY (prefix, period, scope, epoch, counter, position));

-- The changes that Folio lost in a restore. This may be their only record.
CREATE TABLE numbers_lost (LIKE numbers, rolled_back_at timestamptz NOT NULL DEFAULT now());
