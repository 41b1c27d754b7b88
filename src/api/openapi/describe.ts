import { DEFINITION_SETTINGS, publicSettingName, SETTING_NAMES } from "../../sequence/definition/definition.js";
import { EXAMPLE_PARAMETERS } from "../schema/examples.js";

/**
 * Prepares the OpenAPI document for readers. A field's schema describes only its valid values, because error messages
 * quote that text. This module puts the field's purpose in front, and removes the examples of optional parameters,
 * which Swagger UI's "Try it out" would otherwise send.
 */

interface Schema {
  readonly type?: unknown;
  readonly description?: string | undefined;
  readonly enum?: unknown;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
}

interface Parameter {
  readonly name: string;
  readonly description?: string | undefined;
  readonly required?: boolean;
  readonly example?: unknown;
  readonly schema: Schema & { readonly examples?: unknown };
}

interface Operation {
  readonly operationId?: string;
  readonly parameters?: readonly Parameter[];
  readonly requestBody?: { readonly content: Readonly<Record<string, { readonly schema?: Schema }>> };
}

type PathItem = Readonly<Record<string, Operation>>;

export function withFieldPurposes<Document extends { readonly paths?: unknown }>(document: Document): Document {
  const paths = mapValues(Object(document.paths) as Readonly<Record<string, PathItem>>, (item) =>
    mapValues(item, operation),
  );
  return { ...document, paths };
}

function operation(one: Operation): Operation {
  const { operationId = "", parameters, requestBody } = one;
  return {
    ...one,
    ...(parameters === undefined ? {} : { parameters: parameters.map((each) => parameter(operationId, each)) }),
    ...(requestBody === undefined
      ? {}
      : { requestBody: { ...requestBody, content: mapValues(requestBody.content, body) } }),
  };

  function body<Media extends { readonly schema?: Schema }>(media: Media): Media {
    return media.schema === undefined ? media : { ...media, schema: withPurposes(operationId, media.schema) };
  }
}

/**
 * Swagger UI sends every parameter that has an example, so only required ones and those in EXAMPLE_PARAMETERS keep
 * theirs.
 */
function parameter(operationId: string, { example, ...declared }: Parameter): Parameter {
  const { examples: _, ...schema } = declared.schema;
  // The value that "Try it out" sends for this parameter, if any.
  const sample = EXAMPLE_PARAMETERS[operationId]?.[declared.name] ?? (declared.required === true ? example : undefined);
  return {
    ...declared,
    ...(sample === undefined ? {} : { example: sample }),
    schema,
    ...described(operationId, declared.name, { ...schema, description: declared.description }),
  };
}

function withPurposes(operationId: string, schema: Schema): Schema {
  const { properties, items } = schema;
  return {
    ...schema,
    ...(items === undefined ? {} : { items: withPurposes(operationId, items) }),
    ...(properties === undefined
      ? {}
      : {
          properties: mapValues(properties, (field, name) => ({
            ...withPurposes(operationId, field),
            ...described(operationId, name, field),
          })),
        }),
  };
}

/** Enums and booleans need no description of their values. */
function described(operationId: string, name: string, { type, enum: choices, description }: Schema) {
  const purpose = OPERATION_PURPOSES[operationId]?.[name] ?? FIELD_PURPOSES[name];
  const isSelfEvident = type === "boolean" || choices !== undefined || description === undefined;
  return purpose === undefined ? {} : { description: isSelfEvident ? purpose : `${purpose} (${description})` };
}

export function mapValues<Value, Result>(
  values: Readonly<Record<string, Value>>,
  change: (value: Value, name: string) => Result,
): Readonly<Record<string, Result>> {
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [name, change(value, name)]));
}

/**
 * The purpose of each request field, by name. The documentation shows it before the allowed values. A test fails for a
 * field that is missing here.
 */
export const FIELD_PURPOSES: Readonly<Record<string, string>> = {
  ...Object.fromEntries(SETTING_NAMES.map((name) => [publicSettingName(name), DEFINITION_SETTINGS[name].purpose])),

  prefix: "The sequence",
  id: "The node",
  "idempotency-key":
    "Makes the call safe to retry: a retry with the same key returns the same response and consumes no new number",
  "if-match": "Proceed only if the current version matches this value",
  "if-none-match": "Proceed only if the current version doesn't match this value",
  document_period:
    "Only include records whose document date is in this period. To filter by when the record was written, use `period`",
  preview: "Preview the settings without saving them. Requires only the reader role",
  "last-event-id": "Same as `after`; browsers send it when they reconnect",
  ticket: "A short-lived ticket to use instead of an API key, for browsers that can't send one",

  client_id: "The name of the calling application, recorded in the audit trail",
  generated_by: "The person on whose behalf the request is made, recorded in the audit trail",
  correlation_id: "Your own transaction id, recorded in the audit trail",
  reason: "The reason for the request, recorded in the audit trail",
  admin_user: "The person on whose behalf the request is made, recorded in the audit trail",
  site: "The site, if the sequence has a separate counter per site",
  partition: "The partition, if the sequence has a separate counter per partition",
  document_type: "The document type, if the sequence has a separate counter per document type",
  document_date: "The document's date, which determines the numbering period; defaults to today",
  document_ref: "Your document's UUID, or another id that is never reused: the same id always gets the same number",

  count: "How many numbers to draw",
  expand: "List every number, not just the ranges",
  contiguous: "Require a single range of consecutive numbers",
  full_number: "The formatted number, exactly as it was issued",
  counter: "The number's counter value, as an alternative to full_number",
  period: "The counter's period; defaults to the current period",
  message_id: "The id of the draw that issued the number. The request fails if the number has since been drawn again",
  state: "Only include numbers in this state",
  numbers: "The numbers that another system issued",
  drawn_before:
    "Only include numbers drawn before this time. Exclude the last few minutes, since those documents may still be in progress",
  with_owned: "Also list the shop's invoices and credit notes, which need no confirmation",
  drawn_since: "Only include numbers drawn at or after this time, such as the day you started confirming numbers",
  dry_run: "Report what would happen, and change nothing",
  behind: "For a dry run that spans several requests: the last number that the earlier requests listed for each series",
  ttl_seconds: "How long the numbers stay reserved",
  binding: "early: draw the numbers now; late: draw them when the reservation is confirmed",

  new_value: "The new counter value; the next number drawn is this value plus the sequence's step",
  set_to: "Same as new_value",
  force: "Proceed even if issued numbers could be issued again",
  auto_create: "Whether the first draw of an unknown prefix creates its sequence",
  idempotency_keys_max: "How many idempotency keys are remembered; more than are in use",
  expected_version: "Proceed only if the definition's current version matches this value",
  create_if_not_exists: "Create the sequence if it doesn't exist",
  mode: "soft: only administrators can draw; hard: closed to all callers, permanently; open: all callers can draw again",

  allow_overlap: "Accept the definition even if another sequence could produce the same numbers",
  sequences: "The sequences and their settings",

  consistency: "linearizable: up to date with the cluster; local: this node's state, which may be stale",
  after: "The `next` value from the previous page",
  limit: "The page size",
  tenant: "The tenant's id, which comes before the colon in its prefixes",
  search: "Only include ids that contain this text, in any letter case",
  or_shared: "If the tenant doesn't have this sequence yet, use the per-tenant definition, with version 0",
  with_status: "Include each sequence's status",
  restart_deleted:
    "Also create sequences that were deleted, which can then repeat their numbers. Defaults to true for administrators, and to false for operators",
  starts_with: "Only include sequences whose prefix starts with this text",
  order: "The sort order",
  kind: "Only include records of this kind",
  from: "Only include results at or after this time",
  to: "Only include results before this time",
  wait_seconds: "How long to wait for the first event",
  format: "ndjson can be verified; csv is for spreadsheets",

  name: "The caller",
  new_name: "The caller's new name",
  role: "The caller's role, which determines its permissions",
  prefixes: "The sequences that the caller may change, or an empty list for no restriction",
  sites: "The sites whose numbers the caller may change, or an empty list for no restriction",
  calls_per_minute: "The caller's rate limit on each node",
  overlap_seconds: "How long the caller's previous keys stay valid after the rotation",

  address: "The address at which the other nodes reach the new node",
  voter: "Promote the node to a voter once it has caught up",

  siteId: "The site",
  partitionId: "The partition",
  invoiceType: "The type of invoice",
  requestId: "Your own request id, recorded in the audit trail",
  sequenceNumber: "The number",
  threads: "The number of concurrent callers",
  requestsPerThread: "How many calls each caller makes",
  with_numbers: "Add the full numbers and the document to records that only store counters, such as voids",
  totalRequests: "The total number of calls",
  concurrentThreads: "The number of concurrent callers",
};

const FILTERS = {
  client_id: "Only include records with this client_id",
  generated_by: "Only include requests made on this person's behalf",
  correlation_id: "Only include records with this correlation id",
  document_ref: "Only include records for this document",
  site: "Only include records for this site",
};

/** Purposes that differ in one operation. */
export const OPERATION_PURPOSES: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  getSequence: { version: "The version to return; defaults to the current version" },
  getDefinition: { version: "The version to return; defaults to the current version" },
  listRecords: FILTERS,
  listAllRecords: FILTERS,
  listEvents: { ...FILTERS, prefix: "Limit the results to this sequence", expand: "List every number in each event" },
  validateNumbers: {
    prefix: "Limit the results to this sequence",
    short_pages: "End the page after a limited amount of work. It can then be empty and still have a `next`",
    issued_twice: "Only include series with duplicates (a number issued twice without being released in between)",
  },
  giveUpImport: { last_full_number: "The end of the import's list, as a status shows it" },
  listGaps: { prefix: "A sequence or a pattern" },
  listUnconfirmed: { prefix: "A sequence or a pattern" },
  explain: {
    full_number: "The number to explain, instead of document_ref",
    message_id: "With full_number: the draw that is meant; defaults to the latest",
  },
  listCheckpoints: { prefix: "Limit the results to this sequence" },
  findNumbers: {
    counter:
      "A counter value to look up instead of full_number. Searches the 50 most recently used series that have reached this value",
    document_ref: "A document id to look up instead of full_number; requires prefix",
  },
  confirmReservation: { id: "The reservation", document_ref: "The document to assign the numbers to" },
  releaseReservation: { id: "The reservation" },
  closePeriod: { period: "The period to close or reopen, by document date" },
  listKeys: { with_keyless: "Also count the recent draws that had no API key" },
  reportPeriod: { period: "The period to report on, by document date" },
  exportRecords: { period: "Export only this period; an alternative to `from` and `to`" },
  takeNumbersOver: {
    count: "How many consecutive numbers to import, starting with this one",
    last_numbers: "The last number of each series, if the list takes several calls",
  },
  noteBackup: { index: "The last log index in the backup", bytes: "The size of the backup in bytes" },
  removeMember: {
    final: "Prevent this node id from rejoining automatically. Also works for a node that was removed earlier",
  },
  dismissCluster: {
    cluster_id: "The id of the older cluster that was detected at the same addresses, as reported by /ready",
  },
  transferLeadership: { id: "The id of the new leader; defaults to the voter with the most up-to-date log" },
};
