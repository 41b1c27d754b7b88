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
  PRIMARY KEY (prefix, period, scope, epoch, counter)
);

-- The same, with expired reservations shown as released.
CREATE VIEW numbers_now AS
SELECT *, CASE WHEN state = 'reserved' AND free_at <= now() THEN 'released' ELSE state END AS state_now FROM numbers;

-- One row: the last event that is in the table above.
CREATE TABLE numbers_place (cursor text NOT NULL);
INSERT INTO numbers_place VALUES ('');
