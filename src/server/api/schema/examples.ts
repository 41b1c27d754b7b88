import {
  DEFINITION_SETTINGS,
  type DefinitionSettings,
  type PublicSettingName,
  publicSettingName,
  SETTING_NAMES,
  type SettingName,
} from "../../../sequence/public/definitions.js";

// Examples for /openapi.json. Swagger UI's "Try it out" button also sends them as requests.

const TIME = "2026-12-18T06:05:24.749Z";

/** The parameters that "Try it out" sends, by operation, where a required parameter's own example doesn't fit. */
export const EXAMPLE_PARAMETERS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  defineSequence: { prefix: "LEX" },
  setDefinition: { prefix: "LEX" },
  deleteSequence: { prefix: "INVV", reason: "misspelt" },
  closePeriod: { prefix: "INV" },
  correctDate: { prefix: "INV" },
  takeNumbersOver: { prefix: "INV" },
  findNumbers: { full_number: "INV2026-0001" },
  getSitesNext: { siteId: "site-1", partitionId: "partition-a", invoiceType: "on-cycle" },
  getSitesAuditNumber: { sequenceNumber: "1" },
};

export const drawnExample = {
  full_number: "INV2026-0001",
  counter: 1,
  prefix: "INV",
  period: "2026",
  generated_at: TIME,
  message_id: "12-0",
  dated: "2026-12-18",
};

export const batchDrawnExample = {
  prefix: "PO",
  count: 3,
  first_counter: 1,
  last_counter: 3,
  ranges: [{ first_counter: 1, last_counter: 3, first_full_number: "PO00000001", last_full_number: "PO00000003" }],
  full_numbers: ["PO00000001", "PO00000002", "PO00000003"],
  contiguous: true,
  period: "",
  generated_at: TIME,
  batch_id: "18-0",
};

export const foundNumberExample = {
  full_number: "INV2026-0001",
  numbers: [
    {
      full_number: "INV2026-0001",
      counter: 1,
      prefix: "INV",
      period: "2026",
      scope_key: "",
      epoch: 0,
      generated_at: TIME,
      message_id: "12-0",
      imported: false,
      explanations: [],
      count: 1,
      document_ref: "0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10",
      document_date: "",
      principal: "anonymous",
      client_id: "",
      generated_by: "maria",
      correlation_id: "",
      request_id: "2681296c8f62-j",
      state: "issued",
      changes: [],
    },
  ],
};

export const settingsExample = {
  format_template: "{PREFIX}-{YYYY}{MM}-{SEQ:5}",
  reset_rule: "monthly" as const,
  time_zone: "Asia/Singapore",
};

export const activityExample = {
  since: "2026-12-17T06:00:00.000Z",
  sequences: [
    {
      prefix: "INV",
      drawn_today: 41,
      drawn_by_hour: [0, 0, 0, 4, 9, 12, 8, 11, 14, 10, 6, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 7, 21, 13],
    },
  ],
  next: null,
};

export const definitionExample = {
  prefix: "LEX",
  ...(Object.fromEntries(
    SETTING_NAMES.map((name) => [publicSettingName(name), DEFINITION_SETTINGS[name].initial]),
  ) as unknown as { readonly [Name in SettingName as PublicSettingName<Name>]: DefinitionSettings[Name] }),
  ranges: [],
  ...settingsExample,
  version: 1,
  explicit: true,
  created_at: TIME,
  updated_at: TIME,
};

export const statusExample = {
  prefix: "INV",
  current_counter: 2,
  next_counter: 3,
  paused: false,
  next_full_number: "INV2026-0003",
  refusal: null,
  refusal_code: null,
  period: "2026",
  total_generated: 2,
  released: 0,
  reserved: 0,
  remaining: null,
  is_active: true,
  last_generated: TIME,
  version: 1,
  cluster_healthy: true,
  served_by: 1,
  leader_id: 2,
  applied_index: 30,
  lag: 0,
  redis_healthy: true,
  queue_healthy: true,
  database_healthy: true,
  last_audit_counter: 2,
};

const recordExample = {
  message_id: "12-0",
  kind: "drawn",
  prefix: "INV",
  time: TIME,
  principal: "anonymous",
  client_id: "",
  generated_by: "maria",
  correlation_id: "",
  request_id: "2681296c8f62-j",
  period: "2026",
  ranges: [{ first_counter: 1, last_counter: 1 }],
  first_full_number: "INV2026-0001",
  last_full_number: "INV2026-0001",
  count: 1,
  document_ref: "0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10",
};

export const auditExample = { records: [recordExample], next: "12-0" };
export const eventsExample = { events: [recordExample], next: "12-0" };

export const memberExample = { id: 4, address: "10.0.0.4:7070", voter: true };

export const membershipExample = {
  message: "node 4 is a voter",
  leader_id: 2,
  members: [
    { id: 2, kind: "voter", address: "10.0.0.2:7070" },
    { id: 4, kind: "voter", address: "10.0.0.4:7070" },
  ],
};

export const problemExample = {
  type: "urn:folio:problem:not-found",
  title: "Not found",
  status: 404,
  detail: "the prefix INV was never used",
  code: "NOT_FOUND",
  request_id: "2681296c8f62-10",
  errors: [{ field: "prefix", expected: "a prefix that was used before", message: "the prefix INV was never used" }],
};

export const checkpointsExample = {
  checkpoints: [
    {
      cluster_id: "3f6c2a9d0b1e4c58",
      prefix: "INV",
      record: 41,
      link: "63a9f1d4b7f0c2aa3b1d7e2f9a8c4d5e6f708192a3b4c5d6e7f8091a2b3c4d5e",
      time: TIME,
      public_key: "MCowBQYDK2VwAyEAGb9ECWmEzf6FQbrBZ9w7lshQhqowtrbLDFw4rXAxZuE=",
      signature: "dI7nvX1y0HcNf3uZ1m4rJb1cG1e8cCwzj7mVQe0Vt0bM3x1mT0n4kqf2bCwzj7mVQe0Vt0bM3x1mT0n4kqf2bA==",
    },
  ],
  journal: null,
  next: null,
};

export const summaryExample = {
  prefix: "INV",
  months: [
    {
      month: "2026-11",
      period: "2026",
      scope_key: "",
      first_full_number: "INV2026-0001",
      last_full_number: "INV2026-0120",
      first_counter: 1,
      last_counter: 120,
      total: 120,
      cancelled: 2,
      reserved: 0,
    },
  ],
};

export const gapsExample = {
  prefix: "INV",
  gaps: [
    {
      prefix: "INV",
      state: "released",
      period: "2026",
      scope_key: "",
      first_counter: 3,
      last_counter: 3,
      count: 1,
      first_full_number: "INV2026-0003",
      last_full_number: "INV2026-0003",
      since: "2026-12-18T06:20:31.135Z",
      reason: "the order was cancelled",
      message_id: "40-0",
      principal: "anonymous",
      client_id: "",
      generated_by: "maria",
      epoch: 0,
      document_ref: "c41e7b93-5f08-4a6d-b2c7-9d3a0e6f8154",
      declare_by: "",
      first_counter_text: "3",
      last_counter_text: "3",
    },
  ],
  next: null,
};

export const validationExample = {
  valid: true,
  series: [
    {
      prefix: "INV",
      period: "2026",
      scope_key: "",
      first_counter: 1,
      last_counter: 5,
      issued: 4,
      reserved: 0,
      confirmed: 0,
      released: 1,
      void: 0,
      skipped: 0,
      problems: [],
    },
  ],
  next: null,
};
