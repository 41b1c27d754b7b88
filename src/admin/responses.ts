import type { Static } from "typebox";
import type { demoEndpoints } from "../api/demo/routes.js";
import type { Responses } from "../api/endpoints.js";
import type { AUDIT_FIELDS } from "../sequence/audit-trail.js";
import type { AuditValues } from "../sequence/command-kind.js";
import type { SnakeCase } from "../sequence/definition/definition.js";

// The command line and the console get the API's response types here, and import nothing else of the server.
// These are the types of this version: an older node may lack a newer field.

export interface CounterRange {
  readonly first_counter: number;
  readonly last_counter: number;
}

type AuditFields = typeof AUDIT_FIELDS;
type JsonValues = Omit<AuditValues, "range" | "ranges"> & { range: CounterRange; ranges: readonly CounterRange[] };

/** An audit record. Its schema is built at run time from AUDIT_FIELDS, and so is this type. */
export type AuditEntry = Responses["listRecords"]["records"][number] & {
  readonly [Name in keyof AuditFields as SnakeCase<Name & string>]?: JsonValues[AuditFields[Name]];
};

type AuditEvent = AuditEntry & {
  readonly numbers?: readonly { readonly counter: number; readonly full_number: string }[];
};

type Bodies = Omit<Responses, "listRecords"> & {
  readonly listRecords: Omit<Responses["listRecords"], "records"> & { readonly records: readonly AuditEntry[] };
  readonly listEvents: { readonly events: readonly AuditEvent[]; readonly next: string };
  readonly demo: Static<ReturnType<typeof demoEndpoints>[number]["response"]>;
};

export type EndpointName = keyof Bodies;

/** The JSON that an endpoint returns, by its name in /openapi.json. */
export type Body<Name extends EndpointName> = Bodies[Name];

export type Cluster = Body<"getCluster">;
export type Member = Cluster["nodes"][number];
export type Definition = Body<"getSequence">;
export type Status = Body<"getStatus">;
export type FoundNumbers = Extract<Body<"findNumbers">, { numbers: unknown }>;
export type Gap = Body<"listGaps">["gaps"][number];
export type Unconfirmed = Body<"listUnconfirmed">["numbers"][number];
export type Planned = Body<"planSequences">["sequences"][number];

/** Clients add `replayed` if the response repeats an earlier one. */
export type Replayable<Drawn> = Drawn & { readonly replayed?: boolean };
export type Drawn = Replayable<Body<"drawNumber">>;
