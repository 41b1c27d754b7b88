import type { Static, TObject, TProperties, TSchema } from "typebox";
import type { RecordExports } from "../audit/export-pages.js";
import type { Role } from "../auth/roles.js";
import type { Administration, CheckpointSigner, ProposeOptions } from "../backend.js";
import type { Caller } from "../schema/caller.js";
import type { DrawActivity } from "../sequences/activity-reader.js";
import type { CommandPort } from "./custom-endpoint.js";
import type { RpcName } from "./rpc.js";

/** What calls may use, whichever way they came. */
export interface EndpointDependencies extends CommandPort {
  readonly signer: CheckpointSigner;
}

export interface CallContext<Port = EndpointDependencies> {
  readonly port: Port;
  readonly caller: Caller;
  /** Of a change: how long its caller waits. */
  readonly proposing: ProposeOptions | undefined;
  /** Of a reading: whether its caller has gone. */
  readonly reading: ProposeOptions;
}

/** For calls that have a route only. */
export interface RestCallPort extends EndpointDependencies {
  readonly administration: Administration;
  readonly exports: RecordExports;
  readonly activity: DrawActivity;
  /** Whether callers can draw and read without a key. */
  readonly isOpen: () => boolean;
}

type PortOf<Name extends RpcName> = [Name] extends [never] ? RestCallPort : EndpointDependencies;

/**
 * A call that is one request and one answer, described once: REST, gRPC and /openapi.json are made from it. To load a description loads
 * neither gRPC nor the server.
 */
export interface PlainCall<Name extends RpcName, Fields extends TProperties, Answer extends TSchema> {
  /** In /openapi.json, where programs that generate clients name methods after it. */
  readonly name: string;
  /** Below /api/v1. Fields that the path does not name are in the query; those of a POST in the body. */
  readonly route: `${"GET" | "POST" | "DELETE"} /${string}`;
  /** Its request has all the fields, its response the answer; integers are int64. Absent: the call has a route only. */
  readonly rpc?: Name;
  readonly access: Role;
  /** Callers who are held to some sequences may call it without naming one. */
  readonly allowsRestrictedKeys?: true;
  readonly tag: "numbers" | "sequences" | "audit" | "cluster" | "administration";
  readonly summary: string;
  readonly description?: string;
  readonly fields: Fields;
  /** Absent: as of any call. */
  readonly bodyBytesMax?: number;
  /** How long the connection may stay silent beyond the caller's deadline; absent: the usual time. */
  readonly silenceMs?: number;
  /** 200 if absent. */
  readonly status?: 201;
  readonly answer: Answer;
  /** For the OpenAPI document; without path parameters. */
  readonly example: {
    readonly fields?: Partial<Static<TObject<Fields>>>;
    readonly answer: Static<Answer>;
  };
  /** @param fields have been checked */
  handler(fields: Static<TObject<Fields>>, asked: CallContext<PortOf<Name>>): Promise<Static<Answer>>;
}

/** Any of them that has this RPC; never: a route only. */
export type Endpoint<Name extends RpcName = RpcName> = Omit<
  PlainCall<Name, TProperties, TSchema>,
  "handler" | "example"
> & {
  readonly example: { readonly fields?: object; readonly answer: object };
  handler(fields: object, asked: CallContext<PortOf<Name>>): Promise<object>;
};

/** The same, with the types of its fields settled. */
export function defineEndpoint<Fields extends TProperties, Answer extends TSchema, Name extends RpcName = never>(
  call: PlainCall<Name, Fields, Answer>,
): Endpoint<Name> {
  return call as Endpoint<Name>;
}
