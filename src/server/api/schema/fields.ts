import { type TSchema, Type } from "typebox";
import {
  CLOSING_MODES,
  DEFINITION_SETTINGS,
  RANGES_MAX,
  SETTING_NAMES,
  type SettingName,
} from "../../../sequence/public/definitions.js";
import { TEMPLATE_LENGTH_MAX } from "../../../sequence/public/formats.js";
import { NAME_SYNTAX, TENANT_SYNTAX } from "../../../sequence/public/names.js";
import { AUDIT_CHOICES, type AuditChoice } from "../../../sequence/public/reports.js";
import { RESERVED_MAX, RESERVED_MS_MAX } from "../../../sequence/public/requests.js";
import { optional, withPurpose } from "./purpose.js";

/**
 * The schemas of request fields, for REST and gRPC. A field's `description` completes the sentence "… must be", and
 * serves as both documentation and error message. Only a field that means the same in every call has its purpose here.
 */

export const COUNT_MAX = 1_000_000;
/** A batch lists every number up to this count, and only ranges above it. */
export const FULL_NUMBERS_MAX = 10_000;
const RESERVED_SECONDS_MAX = RESERVED_MS_MAX / 1000;
export const PREVIEW_COUNT_MAX = 1000;
export const PAGE_LIMIT_MAX = 1000;
export const PAGE_LIMIT_DEFAULT = 100;
export const TEXT_LENGTH_MAX = 200;
export const KEY_LENGTH_MAX = 255;
export const REASON_LENGTH_MAX = 500;

/** No control characters, line or paragraph separators, or lone surrogates. */
const PRINTABLE = "^[^\\u0000-\\u001f\\u007f-\\u009f\\u2028\\u2029\\ud800-\\udfff]*$";
export const SAFE_INTEGER = `an integer from 0 to ${Number.MAX_SAFE_INTEGER}`;

function printable(minimum: number, maximum: number) {
  const size = minimum === 0 ? `at most ${maximum}` : `${minimum} to ${maximum}`;
  return Type.String({
    ...(minimum === 0 ? {} : { minLength: minimum }),
    maxLength: maximum,
    pattern: PRINTABLE,
    description: `${size} printable characters`,
  });
}

function counter(minimum: number) {
  const expected = minimum === 0 ? SAFE_INTEGER : `an integer from ${minimum} to ${Number.MAX_SAFE_INTEGER}`;
  return Type.Integer({ minimum: minimum, maximum: Number.MAX_SAFE_INTEGER, description: expected });
}

export function integer(minimum: number, maximum: number, what = "") {
  return Type.Integer({
    minimum: minimum,
    maximum: maximum,
    description: `an integer from ${minimum} to ${maximum}${what}`,
  });
}

/** The schema of a string enum. */
export function word(values: readonly string[]) {
  return Type.Unsafe<string>({ type: "string", enum: [...values], description: `one of ${values.join(", ")}` });
}

const MESSAGE_ID_SYNTAX = "[0-9]{1,16}-[0-9]{1,9}";
export const PREFIX_EXPECTED =
  "1 to 50 of the characters A-Z a-z 0-9 . _ -, not starting with a dot, optionally preceded by a tenant and a colon";

export const prefixField = withPurpose(
  Type.String({
    pattern: `^${NAME_SYNTAX}$|^${TENANT_SYNTAX}:${NAME_SYNTAX}$`,
    description: PREFIX_EXPECTED,
    examples: ["SG"],
  }),
  "The sequence",
);

/** Selects sequences, for lists and for the restrictions of keys. */
export const patternField = Type.String({
  pattern: `^${NAME_SYNTAX}$|^\\*$|^(?:${TENANT_SYNTAX}|\\*):(?:${NAME_SYNTAX}|\\*)$`,
  description: `${PREFIX_EXPECTED}; or TENANT:*, *:NAME, *:*, or * for all without a tenant`,
  examples: ["SG"],
});

export const tenantField = withPurpose(
  Type.String({
    pattern: `^${TENANT_SYNTAX}$`,
    description: "1 to 64 of the characters A-Z a-z 0-9 . _ -, not starting with a dot",
    examples: ["acme"],
  }),
  "The tenant's id, which comes before the colon in its prefixes",
);

/** The first characters of a prefix. */
export const prefixStartField = Type.String({
  pattern: `^${NAME_SYNTAX}$|^${TENANT_SYNTAX}:(?:${NAME_SYNTAX})?$`,
  description: "the first characters of a prefix, with its tenant if it has one",
});

/** Free text that goes into the audit trail. */
export const textField = printable(0, TEXT_LENGTH_MAX);
/** Longer than any number, even with a site in it. */
export const fullNumberField = printable(1, 1000);
/** Text that isn't blank. */
function nonBlank(maximum: number) {
  return Type.String({
    minLength: 1,
    maxLength: maximum,
    pattern: PRINTABLE.replace("^", "^(?=.*\\S)"),
    description: `1 to ${maximum} printable characters, and not blank`,
  });
}
export const reasonField = withPurpose(
  nonBlank(REASON_LENGTH_MAX),
  "The reason for the request, recorded in the audit trail",
);
export const nameField = nonBlank(TEXT_LENGTH_MAX);
export const countField = integer(1, COUNT_MAX);
export const reservedCountField = integer(1, RESERVED_MAX);
export const ttlField = integer(1, RESERVED_SECONDS_MAX, " (seconds)");
export const bindingField = Type.Unsafe<"early" | "late">({ ...word(["early", "late"]) });
/** The prefix and the reserving command's message id, so that the id alone names the sequence. */
export const reservationIdField = withPurpose(
  Type.String({
    pattern: `^${NAME_SYNTAX}~${MESSAGE_ID_SYNTAX}$|^${TENANT_SYNTAX}:${NAME_SYNTAX}~${MESSAGE_ID_SYNTAX}$`,
    description: "a reservation_id returned by POST /reservations",
    examples: ["INV~31-0"],
  }),
  "The reservation",
);
export const previewCountField = integer(1, PREVIEW_COUNT_MAX);
export const pageLimitField = withPurpose(
  integer(1, PAGE_LIMIT_MAX),
  `The page size; defaults to ${PAGE_LIMIT_DEFAULT}`,
);
export const flagField = Type.Boolean({ description: "true or false" });
export const counterField = counter(0);
export const versionField = counter(1);

export const DAY_EXPECTED = "a valid date (YYYY-MM-DD) from 1000-01-01 to 9998-12-31";

/** The pattern accepts 30 February, so handlers also check `isDay`. */
export const documentDateField = Type.String({
  pattern: "^([1-9][0-9]{3}-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01]))?$",
  description: DAY_EXPECTED,
  examples: ["2026-11-20"],
});

/** A period as the responses of draws name it. */
export const periodField = Type.String({
  pattern: "^([0-9]{4}(-[0-9]{2}(-[0-9]{2})?|-W[0-9]{2}|-Q[1-4]|-FY[0-9]{2,4})?)?$",
  description: "a period as YYYY, YYYY-MM, YYYY-MM-DD, YYYY-W01 or YYYY-Q1, or empty for the current one",
});

/** No scope key is longer. */
export const scopeKeyField = Type.String({ maxLength: 1000 });

/** A calendar period, independent of the sequence's reset rule. */
export const closedPeriodField = Type.String({
  pattern: "^[0-9]{4}(-[0-9]{2}(-[0-9]{2})?|-W[0-9]{2}|-Q[1-4])?$",
  description: "a year, quarter, month, week or day, such as 2026, 2026-Q4, 2026-11, 2026-W47 or 2026-11-20",
  examples: ["2026-11"],
});
export const periodModeField = word([...CLOSING_MODES, "open"]);

export const idempotencyKeyField = withPurpose(
  Type.String({
    // `""` would be an empty key, and unrelated draws would share it.
    pattern: `^(?!""$)[\\x20-\\x7e]{1,${KEY_LENGTH_MAX}}$`,
    description: `1 to ${KEY_LENGTH_MAX} printable ASCII characters, optionally in quotes`,
  }),
  "Makes the call safe to retry: a retry with the same key returns the first result and changes nothing. Keys " +
    "expire after IDEMPOTENCY_RETENTION_HOURS, which defaults to 24",
);

/** X-Request-ID and x-request-id: visible ASCII. */
export const REQUEST_ID = /^[\x21-\x7e]{1,128}$/;
export const REQUEST_ID_EXPECTED = "1 to 128 visible ASCII characters";
export const requestIdField = Type.String({ pattern: REQUEST_ID.source, description: REQUEST_ID_EXPECTED });

export const consistencyField = withPurpose(
  Type.Unsafe<"linearizable" | "local">({
    ...word(["linearizable", "local"]),
  }),
  "How current the result must be. linearizable (the default): up to date with the cluster; local: this node's state, which may be stale",
);

/** The states of numbers that no document uses. */
export const gapStateField = Type.Unsafe<"reserved" | "released" | "void" | "skipped">({
  ...word(["reserved", "released", "void", "skipped"]),
});

export const CURSOR_EXPECTED = "the `next` value of a previous page";
export const cursorField = withPurpose(
  Type.String({ maxLength: 500, description: CURSOR_EXPECTED }),
  "Where to continue the list",
);

export const auditKindField = Type.Unsafe<AuditChoice>({ ...word(AUDIT_CHOICES) });

/** Always optional. Empty means absent, as in gRPC and in responses. */
export const messageIdField = Type.String({
  pattern: `^${MESSAGE_ID_SYNTAX}$|^$`,
  description: "the message_id of a record",
});

/** The position after which events resume. */
export const eventsAfterField = Type.String({
  pattern: "^([0-9]{1,16}-[0-9]{1,9}(-[0-9]{1,9})?(~[0-9a-f]{8})?|latest)$",
  description: "the cursor or the message id of an event, or latest for new events only",
});
/** Proxies commonly close a connection that is idle for a minute. */
export const WAIT_SECONDS_MAX = 50;
export const waitSecondsField = integer(0, WAIT_SECONDS_MAX);

export const exportFormatField = Type.Unsafe<"ndjson" | "csv" | "xlsx">({ ...word(["ndjson", "csv", "xlsx"]) });
export const orderField = Type.Unsafe<"asc" | "desc">({
  ...word(["asc", "desc"]),
  description: "asc (oldest first, the default) or desc (newest first)",
});

export const INSTANT_EXPECTED = "an RFC 3339 time, such as 2026-11-20T08:00:00Z";
export const instantField = Type.String({
  pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}(\\.[0-9]{1,9})?(Z|[+-][0-9]{2}:[0-9]{2})$",
  description: INSTANT_EXPECTED,
});

export const NODE_ID_MAX = 65_535;
export const NODE_ID_EXPECTED = `the id of a node, from 1 to ${NODE_ID_MAX}`;
export const nodeIdField = Type.Integer({ minimum: 1, maximum: NODE_ID_MAX, description: NODE_ID_EXPECTED });
/** A node id in a path, where it is text. */
export const nodeIdText = Type.String({ pattern: "^[1-9][0-9]{0,4}$", description: NODE_ID_EXPECTED, examples: ["4"] });
export const PEER_ADDRESS_EXPECTED = "the host:port of the node's peer listener (put an IPv6 host in brackets)";
/** The handler checks the port's range. */
export const peerAddressField = Type.String({
  maxLength: 262,
  pattern: "^(\\[[0-9A-Fa-f:.]+\\]|[A-Za-z0-9._-]+):[1-9][0-9]{0,4}$",
  description: PEER_ADDRESS_EXPECTED,
  examples: ["10.0.0.4:7070"],
});

export type FieldSchema = TSchema & { readonly description?: string };

/** Builds the schema of a setting from the domain's description of it. */
function settingField(rule: (typeof DEFINITION_SETTINGS)[SettingName]): FieldSchema {
  switch (rule.kind) {
    case "integer":
      return integer(rule.least, rule.most);
    case "text":
      return printable(0, rule.lengthMax);
    case "word":
      return word(rule.words);
    case "flag":
      return flagField;
    case "template":
      return printable(0, TEMPLATE_LENGTH_MAX);
    case "ranges":
      return Type.Array(rangeField(), { maxItems: RANGES_MAX, description: `a list of at most ${RANGES_MAX} ranges` });
  }
}

/** The schema of valid_from and valid_until. It checks only the length, and apply checks that the text is a date. */
function validityField(): FieldSchema {
  return { ...settingField(DEFINITION_SETTINGS.validUntil), description: 'a date in the format YYYY-MM-DD, or ""' };
}

function rangeField() {
  const { start, maximum } = DEFINITION_SETTINGS;
  return Type.Object(
    {
      start: withPurpose(settingField(start), "The range's first counter"),
      maximum: withPurpose(settingField(maximum), "The range's last counter"),
      valid_from: optional(validityField(), "The first document date that may use this range"),
      valid_until: optional(validityField(), "The last document date that may use this range"),
    },
    {
      additionalProperties: false,
      description: "an object with start, maximum and optionally valid_from and valid_until",
    },
  );
}

const { maximum, fiscalYearStart } = DEFINITION_SETTINGS;

/** The schema of each setting of a definition. Whether the settings fit together is checked in src/sequence. */
export const settingFields = {
  ...(Object.fromEntries(SETTING_NAMES.map((name) => [name, settingField(DEFINITION_SETTINGS[name])])) as Record<
    SettingName,
    FieldSchema
  >),
  maximum: integer(1, maximum.most),
  timeZone: Type.String({
    minLength: 1,
    maxLength: DEFINITION_SETTINGS.timeZone.lengthMax,
    pattern: "^[A-Za-z0-9_+/-]*$",
    description: "the name of a time zone, such as Europe/Berlin",
  }),
  validFrom: validityField(),
  validUntil: validityField(),
  fiscalYearStart: integer(fiscalYearStart.least, fiscalYearStart.most, " (a month)"),
} satisfies Readonly<Record<SettingName, FieldSchema>>;

/** The last supported year. A fiscal year may be named after the following year, which must still have four digits. */
const YEAR_MAX = "9998";

/** Whether a YYYY-MM-DD text is a real date, unlike 30 February. */
export function isDay(text: string): boolean {
  const time = Date.parse(`${text}T00:00:00Z`);
  if (Number.isNaN(time)) return false;
  return new Date(time).toISOString().slice(0, 10) === text && text.slice(0, 4) <= YEAR_MAX;
}
