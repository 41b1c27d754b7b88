import type { SnakeCase } from "../../sequence/public/definitions.js";
import type { AUDIT_FIELDS, AuditValues } from "../../sequence/public/reports.js";
import type { Requests, Responses } from "../../server/public/api.js";

// The command line and the console get the API's types here.

export interface CounterRange {
  readonly first_counter: number;
  readonly last_counter: number;
}

type AuditFields = typeof AUDIT_FIELDS;
type JsonValues = Omit<AuditValues, "range" | "ranges"> & { range: CounterRange; ranges: readonly CounterRange[] };

/** An audit record. Its schema is built at run time from AUDIT_FIELDS, and so is this type. */
export type AuditEntry = Responses["listRecords"]["records"][number] & {
  readonly [Name in keyof AuditFields as SnakeCase<Name & string>]?: JsonValues[AuditFields[Name]];
} & {
  /** Not from the API: `withCounterLabels` adds these to a reset. */
  readonly oldLabel?: string;
  readonly newLabel?: string;
};

type AuditEvent = AuditEntry & {
  readonly numbers?: readonly { readonly counter: number; readonly full_number: string }[];
};

type Records = { readonly records: readonly AuditEntry[]; readonly next: string | null };

/** Clients add `replayed` if the response repeats an earlier one. */
export type Replayable<Drawn> = Drawn & { readonly replayed?: boolean };

/** Responses whose types are more exact here than the server's schemas can say. */
interface Refined {
  readonly listRecords: Records;
  readonly listAllRecords: Records;
  readonly listEvents: { readonly events: readonly AuditEvent[]; readonly next: string };
  readonly drawNumber: Replayable<Responses["drawNumber"]>;
  readonly drawNumbers: Replayable<Responses["drawNumbers"]>;
}
type Bodies = Omit<Responses, keyof Refined> & Refined;

export type RouteName = keyof Requests;
/** The routes that return JSON, and those that return a file. */
export type EndpointName = keyof Bodies;
export type FileName = Exclude<RouteName, EndpointName>;

/** The JSON that an endpoint returns, by its name in /openapi.json. */
export type Body<Name extends EndpointName> = Bodies[Name];

/** The fields that an endpoint takes. An optional one may be undefined, and is then left out. */
export type Request<Name extends RouteName> = Sendable<Requests[Name]>;
type Sendable<Value> = Value extends readonly (infer Item)[]
  ? readonly Sendable<Item>[]
  : { readonly [Key in keyof Value]: Sendable<Value[Key]> | (object extends Pick<Value, Key> ? undefined : never) };

type Field<Name extends RouteName> = Name extends unknown ? keyof Requests[Name] : never;
/** Rejects unknown fields in variables and spreads too. TypeScript itself only does so in literals. */
export type Exact<Name extends RouteName, Given> = Given & Record<Exclude<keyof Given, Field<Name>>, never>;

export type Cluster = Body<"getCluster">;
export type Member = Cluster["nodes"][number];
export type Definition = Body<"getSequence">;
export type Status = Body<"getStatus">;
export type FoundNumbers = Extract<Body<"findNumbers">, { numbers: unknown }>;
export type Tenant = Body<"listTenants">["tenants"][number];
export type Gap = Body<"listGaps">["gaps"][number];
export type Unconfirmed = Body<"listUnconfirmed">["numbers"][number];
export type Planned = Body<"planSequences">["sequences"][number];
export type Drawn = Body<"drawNumber">;
