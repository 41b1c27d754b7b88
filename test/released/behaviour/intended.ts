import type { Intended } from "./differences.js";

/**
 * The deliberate changes in behaviour since a release, keyed by its commit in releases.json. The test only reads the
 * last release's list, so a new release starts with an empty one. Delete the older lists when you add to a new one.
 */
export const INTENDED: Readonly<Record<string, readonly Intended[]>> = {
  b52f87a9: [
    {
      calls: ['POST sequences/STRICT {"per_tenant":true,"allow_overlap":true}', 'POST next {"prefix":"Acme:STRICT"}'],
      difference: /^(body\.tenant_required: false -> true|status: 200 -> 404)$/,
      explanation: "A sequence that is created with `per_tenant` gets `tenant_required`",
    },
    {
      calls: ["GET cluster", "folio members -o json", "folio members --voters 1 -o json"],
      difference: /^body\.pause_after_restore: false -> true$/,
      explanation: "`PAUSE_AFTER_RESTORE` has no effect",
    },
    {
      calls: [
        "folio import FG granted.csv -o json",
        "folio import WB waybills.csv --no-word-check -o json",
        "folio import INV invoices.csv --write --reason old -o json",
        "folio import INV invoices.csv --write --reason again -o json",
        "folio import DN delivery-notes.csv --write --reason old -o json",
        "folio import PO orders.ndjson --write --reason old -o json",
        "folio import RE dates.csv --write --reason old -o json",
        "folio import RE wrong-date.csv -o json",
        "folio import RE ambiguous-dates.csv -o json",
        "folio import RE cancelled.csv --void Status=cancelled --write --reason old -o json",
        "folio import ID long-ids.ndjson --write --reason old -o json",
        "folio import ID suspicious-ids.csv --document-column Document -o json",
        "folio import ID null-ids.csv -o json",
        "folio import OLD unfinished.csv --document-column Document --write --reason old -o json",
        "folio import SITES site-header.csv -o json",
        "folio import initech:SALE initech.csv -o json",
        "folio import initech:SALE initech.csv --write --reason old -o json",
        "folio import *:SALE companies.csv --tenant-column Company -o json",
        "folio import *:SALE companies.csv --tenant-column Company --write --reason old -o json",
        "folio import INV invoices.csv -o json",
        "folio import RE strangers.csv -o json",
        "folio import PO invoices.csv -o json",
        "folio import *:SALE mistyped-company.csv --tenant-column Company --write --reason old -o json",
        "folio import DA other-dash.csv -o json",
        "folio import YEARS years.csv -o json",
      ],
      difference: /^body\.date_fault: null -> absent$/,
      explanation: "Don't read `date_fault`",
    },
    {
      // The release restarts the sequence at the first call, so its second call finds it there.
      calls: [
        'POST tenants/wayne {"client_id":"signup"}',
        'POST tenants/wayne {"client_id":"signup","restart_deleted":true}',
      ],
      difference: /^(status: 200 -> 409|body\.(created|restarted)\.length: 0 -> 1|body\.existing\.length: \d+ -> \d+)$/,
      explanation: "Adding a tenant over REST only restarts a deleted sequence with `restart_deleted`",
    },
  ],
};
