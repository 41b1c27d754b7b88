import { calledSetting, DEFINITION_SETTINGS, SETTING_NAMES } from "../../sequence/definition/definition.js";

/**
 * The purpose of each request field, by name. The documentation shows it before the allowed values. A test fails for a
 * field that is missing here.
 */
export const FIELD_PURPOSES: Readonly<Record<string, string>> = {
  ...Object.fromEntries(SETTING_NAMES.map((name) => [calledSetting(name), DEFINITION_SETTINGS[name].purpose])),

  prefix: "The sequence",
  id: "The node",
  "idempotency-key": "Makes the call safe to repeat: with the same key it gives the same answer, and draws nothing",
  "if-match": "Only if this is still the current version",
  "if-none-match": "Only if there is something newer",
  document_period: "Only records of documents dated in it; `period` goes by when they were written",
  preview: "Only shows what the settings would give; readers may ask for it",
  "last-event-id": "As `after`: browsers send it when they connect again",
  ticket: "Stands for a key where a browser can send none",

  client_id: "The program that asks, for the audit trail",
  generated_by: "The person on whose behalf, for the audit trail",
  correlation_id: "Your own id of the transaction, for the audit trail",
  reason: "Why, for the audit trail",
  admin_user: "The person on whose behalf, for the audit trail",
  site: "The site, where the sequence numbers by it",
  partition: "The partition, where the sequence numbers by it",
  document_type: "The type of document, where the sequence numbers by it",
  document_date: "Chooses the period; today if absent",
  document_ref: "Your id of the document: the same document gets the same number, however often it is asked for",

  count: "How many numbers",
  expand: "List every single number",
  contiguous: "One range without holes",
  full_number: "The number as it was drawn",
  counter: "The number's counter, instead of full_number",
  period: "The period of the counter; the current one if absent",
  message_id: "The draw that the number must belong to still",
  state: "Only numbers in this state",
  numbers: "What was issued elsewhere",
  dry_run: "Answer as if, and change nothing",
  behind: "Where the calls before this one ended",
  ttl_seconds: "For how long the numbers are reserved",
  binding: "early: the numbers now; late: a ticket now, the numbers when it is confirmed",

  new_value: "The counter afterwards: the next number follows it",
  set_to: "As new_value",
  force: "Also where numbers that were issued could be issued again",
  expected_version: "Only if this is still the definition's version",
  create_if_not_exists: "Also where there is no such sequence yet",
  mode: "soft: only administrators can draw; hard: no caller, permanently; open: all callers can draw again",

  allow_overlap: "Also where another sequence could write the same numbers",
  sequences: "The sequences and their settings",

  consistency: "linearizable: as the cluster has it; local: as this node has it, without asking the others",
  after: "Where the page before ended: its `next`",
  limit: "How many at once",
  with_status: "Say of each where it stands, too",
  starts_with: "Only sequences whose prefix begins so",
  order: "Which comes first",
  kind: "Only this kind of record",
  from: "Only from this time on",
  to: "Only before this time",
  wait_seconds: "How long to wait for the first event",
  format: "ndjson can be verified; csv is for spreadsheets",

  name: "The caller",
  new_name: "What the caller is called from now on",
  role: "What the caller may do",
  prefixes: "The sequences that the caller may change; all if there are none",
  sites: "The sites whose numbers the caller may change; all if there are none",
  calls_per_minute: "How often the caller may call each node",
  overlap_seconds: "How long older keys stay valid",

  address: "Where the other nodes reach it",
  voter: "It becomes a voter once it has caught up",

  siteId: "The site",
  partitionId: "The partition",
  invoiceType: "The type of invoice",
  requestId: "Your own id of the request, for the audit trail",
  sequenceNumber: "The number",
  threads: "How many callers at once",
  requestsPerThread: "How many calls each of them makes",
  totalRequests: "How many calls in all",
  concurrentThreads: "How many callers at once",
};

const FILTERS = {
  client_id: "Only what this program did",
  generated_by: "Only what was done on this person's behalf",
  correlation_id: "Only this transaction",
  document_ref: "Only this document",
  site: "Only this site",
};

/** Purposes that differ in one operation. */
export const OWN_PURPOSES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  listRecords: FILTERS,
  listAllRecords: FILTERS,
  listEvents: { ...FILTERS, prefix: "Only this sequence", expand: "List every number of an event" },
  validateNumbers: {
    prefix: "Only this sequence",
    issued_twice: "Only series that issued a number twice without a release in between",
  },
  listCheckpoints: { prefix: "Only this sequence" },
  findNumbers: {
    counter: "Instead of full_number: finds it in the 50 most recently used series that reached it",
    document_ref: "Your id of the document, instead of full_number; needs prefix",
  },
  confirmReservation: { id: "The reservation", document_ref: "The document whose numbers they become" },
  releaseReservation: { id: "The reservation" },
  closePeriod: { period: "Documents dated in it take no more numbers" },
  listKeys: { with_keyless: "Also count the recent draws that came without a key" },
  reportPeriod: { period: "Numbers of documents dated in it" },
  exportRecords: { period: "Only this period, instead of from and to" },
  takeNumbersOver: { count: "How many numbers follow each other from this one on" },
  noteBackup: { index: "Where in the log the backup ends", bytes: "Its size" },
  transferLeadership: { id: "The new leader; by default the voter with the most complete log" },
};
