import { createHash, randomBytes } from "node:crypto";
import { type Static, Type } from "typebox";
import { instantText } from "../../../lib/time.js";
import { snakeCase, withPlainBlanks } from "../../../sequence/public/names.js";
import { listKeyHolders } from "../../../sequence/public/queries.js";
import { type ChangeKey, type KeyLimits, limitsRefusal } from "../../../sequence/public/requests.js";
import { CLUSTER_KEY_PREFIX } from "../auth/api-keys.js";
import { CALLER_NAME_EXPECTED, isCallerName } from "../auth/caller-name.js";
import { ROLE_MEANINGS, ROLES } from "../auth/roles.js";
import { defineEndpoint, type RestContext } from "../endpoint/endpoint.js";
import { flagField, integer, patternField, textField, word } from "../schema/fields.js";
import { invalidField, refusalProblem } from "../schema/problem.js";
import { optional, withPurpose } from "../schema/purpose.js";
import { authorProperties } from "../schema/requests.js";
import { instant, nullable } from "../schema/responses.js";
import { DrawActivity } from "../sequences/activity-reader.js";

// Manages API keys and their permissions. Like all cluster administration, this is REST only.

/** A key has too many random bytes to guess, so it is safe to store its digest without a salt. */
const KEY_BYTES = 24;
const DAY_SECONDS = 86_400;
const OVERLAP_MAX = 90 * DAY_SECONDS;
const PREFIXES_MAX = 100;
const CALLS_MAX = 10_000_000;

const meanings = ROLES.map((role) => `${role}: ${ROLE_MEANINGS[role]}`).join(". ");
const roleField = withPurpose(
  Type.Unsafe<string>({ ...word(ROLES), description: meanings }),
  "The caller's role, which determines its permissions",
);
const nameField = withPurpose(
  Type.String({ minLength: 1, maxLength: 63, description: CALLER_NAME_EXPECTED, examples: ["erp"] }),
  "The caller",
);
const prefixesField = Type.Array(patternField, {
  maxItems: PREFIXES_MAX,
  description:
    "the prefixes or patterns (such as acme:*) that the key is restricted to, or an empty list for no restriction",
});
const sitesField = Type.Array(textField, {
  maxItems: PREFIXES_MAX,
  description: "the sites that the key is restricted to, or an empty list for no restriction",
});
const callsField = integer(0, CALLS_MAX, " (requests per minute on each node; 0 for no limit)");
const limitFields = {
  prefixes: optional(prefixesField, "Limits what the caller may read and change"),
  sites: optional(sitesField, "Limits whose numbers the caller may change"),
  calls_per_minute: optional(callsField, "The caller's rate limit on each node"),
};

/** The fields that describe a caller, which may hold several keys while one is rotated. */
const holder = {
  name: Type.String(),
  role: Type.String(),
  prefixes: Type.Array(Type.String(), {
    description: "The sequences or patterns that the caller is restricted to; empty for all",
  }),
  sites: Type.Array(Type.String(), { description: "The sites that the caller is restricted to; empty for all" }),
  calls_per_minute: Type.Integer({ description: "The rate limit on each node; 0 for none" }),
};
const holderResponse = Type.Object({
  ...holder,
  warning: Type.Optional(
    Type.String({
      description:
        "Present if this call made API keys mandatory, by giving the first caller a role other than administrator",
    }),
  ),
});
const newKeyResponse = Type.Object({
  ...holderResponse.properties,
  key: Type.String({ description: "The API key. It is shown only once, because the cluster stores only its hash" }),
});
const erp = { name: "erp", role: "drawer", prefixes: ["INV"], sites: [], calls_per_minute: 0 };
const newKeyExample = { ...erp, key: "folio_0Jk1mVh2y3kq4rB8c5WnLx6tZ7pQ9sDu" };

const forAdministrators = { access: "administrator", tag: "administration" } as const;

type KeyChange = Omit<ChangeKey, "kind" | "provenance" | "digest" | "overlapMs"> & Partial<ChangeKey>;

export const LIST_KEYS = defineEndpoint({
  ...forAdministrators,
  name: "listKeys",
  route: "GET /keys",
  summary:
    "List the callers whose API keys are stored in the cluster; keys configured in node settings aren't included",
  request: { with_keyless: optional(flagField, "Also count the recent draws that had no API key") },
  response: Type.Object({
    callers: Type.Array(
      Type.Object({
        ...holder,
        former_names: Type.Array(Type.String()),
        keys: Type.Array(
          Type.Object({
            id: Type.String({ description: "The first 8 hexadecimal digits of the key's SHA-256 hash" }),
            made_at: instant,
            ends_at: nullable(
              Type.String({ description: "When a rotated key expires; null for the current key (RFC 3339, UTC)" }),
            ),
          }),
        ),
        changed_at: instant,
        changed_by: Type.String(),
      }),
    ),
    keyless: Type.Optional(
      Type.Object(
        { draws: Type.Integer({ description: "In the last 24 hours" }), warning: Type.String() },
        { description: "Present if with_keyless=true and API keys are not mandatory yet" },
      ),
    ),
  }),
  example: {
    response: {
      callers: [
        {
          ...erp,
          former_names: [],
          keys: [{ id: "9f86d081", made_at: "2026-11-20T08:00:00.000Z", ends_at: null }],
          changed_at: "2026-11-20T08:00:00.000Z",
          changed_by: "ops",
        },
      ],
    },
  },
  handler: async ({ with_keyless: withKeyless = false }, { backend, isOpen, shared }) => {
    const { answer: holders } = await backend.query(listKeyHolders, {}, "linearizable");
    return {
      callers: holders.map(({ name, role, limits, formerNames, keys, changedAt, changedBy }) => ({
        name,
        role,
        ...limitsJson(limits),
        former_names: [...formerNames],
        keys: keys.map(({ digest, madeAt, endsAt }) => ({
          id: digest.slice(0, 8),
          made_at: instantText(madeAt),
          ends_at: endsAt === undefined ? null : instantText(endsAt),
        })),
        changed_at: instantText(changedAt),
        changed_by: changedBy,
      })),
      ...(withKeyless && isOpen() ? { keyless: await keylessUse(shared(DrawActivity)) } : {}),
    };
  },
});

/** Counts recent draws without a key, so that an administrator sees who would be locked out once keys are mandatory. */
async function keylessUse(activity: DrawActivity) {
  const { draws, isComplete } = await activity.keylessDraws(Date.now());
  const counted = `${isComplete ? "" : "at least "}${draws} ${draws === 1 ? "draw" : "draws"}`;
  const warning = `${counted} had no API key in the last 24 hours. Creating the first non-administrator key permanently makes keys mandatory for all callers`;
  return { draws, warning };
}

const KEYS_MANDATORY = "from now on, requests without an API key are rejected (401), even if you revoke this key";

export const CREATE_KEY = defineEndpoint({
  ...forAdministrators,
  name: "makeKey",
  route: "POST /keys",
  summary: "Create a key for a new caller",
  description:
    "The caller has no limits by default. The first key with a role other than administrator permanently makes " +
    "API keys mandatory for all callers.",
  request: { name: nameField, role: roleField, ...limitFields, ...authorProperties },
  status: 201,
  response: newKeyResponse,
  example: { request: { name: "shop", role: "drawer", prefixes: ["INV"] }, response: newKeyExample },
  handler: async ({ name, role, ...limits }, context) => {
    const { key, digest } = newKey();
    const keyChange = {
      action: "make" as const,
      name: validName(name, "name"),
      role,
      limits: parseLimits(limits),
      digest,
    };
    return { ...(await change(keyChange, context)), key };
  },
});

export const ROTATE_KEY = defineEndpoint({
  ...forAdministrators,
  name: "rotateKey",
  route: "POST /keys/:name/rotate",
  summary: "Rotate a caller's key; its previous keys stay valid for overlap_seconds",
  request: {
    name: nameField,
    overlap_seconds: optional(
      integer(0, OVERLAP_MAX, " (seconds)"),
      "How long the caller's previous keys stay valid after the rotation; defaults to one day",
    ),
    ...authorProperties,
  },
  response: newKeyResponse,
  example: { request: { overlap_seconds: DAY_SECONDS }, response: newKeyExample },
  handler: async ({ name, overlap_seconds = DAY_SECONDS }, context) => {
    const { key, digest } = newKey();
    const keyChange = { action: "rotate" as const, name, digest, overlapMs: overlap_seconds * 1000 };
    return { ...(await change(keyChange, context)), key };
  },
});

export const CHANGE_KEY = defineEndpoint({
  ...forAdministrators,
  name: "changeKey",
  route: "POST /keys/:name",
  summary: "Change a caller's name, role or limits without replacing its API keys",
  description: "Omitted fields are left unchanged.",
  request: {
    name: nameField,
    new_name: optional(nameField, "The caller's new name"),
    role: Type.Optional(roleField),
    ...limitFields,
    ...authorProperties,
  },
  response: holderResponse,
  example: { request: { new_name: "erp-emea" }, response: erp },
  handler: ({ name, new_name, role, ...limits }, context) => {
    const newName = new_name === undefined ? {} : { newName: validName(new_name, "new_name") };
    const newRole = role === undefined ? {} : { role };
    return change({ action: "change", name, ...newName, ...newRole, limits: parseLimits(limits) }, context);
  },
});

export const REVOKE_KEY = defineEndpoint({
  ...forAdministrators,
  name: "endKey",
  route: "DELETE /keys/:name",
  summary: "Revoke all keys of a caller immediately",
  request: { name: nameField, ...authorProperties },
  response: holderResponse,
  example: { response: erp },
  handler: ({ name }, context) => change({ action: "end", name }, context),
});

/** Only the digest is proposed, so neither the log nor a backup ever contains the key. */
function newKey(): { readonly key: string; readonly digest: string } {
  const key = CLUSTER_KEY_PREFIX + randomBytes(KEY_BYTES).toString("base64url");
  return { key, digest: createHash("sha256").update(key).digest("hex") };
}

function validName(name: string, field: string): string {
  if (!isCallerName(name)) throw invalidField(field, CALLER_NAME_EXPECTED);
  return name;
}

async function change(keyChange: KeyChange, { propose, isOpen }: RestContext): Promise<Static<typeof holderResponse>> {
  const problem = keyChange.role === undefined ? undefined : limitsRefusal(keyChange.role, keyChange.limits ?? {});
  if (problem !== undefined) throw refusalProblem(problem, snakeCase);
  // `isOpen` tells whether callers can draw without a key. The first key for a non-administrator ends that.
  const wasOpen = isOpen();
  const { name, role, limits } = await propose(
    { digest: "", overlapMs: 0, ...keyChange, kind: "changeKey" },
    "keyChanged",
  );
  const warning = wasOpen && !isOpen() ? { warning: KEYS_MANDATORY } : {};
  return { name, role, ...limitsJson(limits), ...warning };
}

interface LimitsBody {
  readonly prefixes?: readonly string[];
  readonly sites?: readonly string[];
  readonly calls_per_minute?: number;
}

function parseLimits({ prefixes, sites, calls_per_minute }: LimitsBody): Partial<KeyLimits> {
  return {
    ...(prefixes === undefined ? {} : { prefixes }),
    // Normalised as in commands (sequence/state/normalize.ts).
    ...(sites === undefined ? {} : { sites: sites.map((site) => withPlainBlanks(site.normalize("NFC"))) }),
    ...(calls_per_minute === undefined ? {} : { callsPerMinute: calls_per_minute }),
  };
}

function limitsJson({ prefixes, sites, callsPerMinute }: KeyLimits) {
  return { prefixes: [...prefixes], sites: [...sites], calls_per_minute: callsPerMinute };
}
