import type { AccessProblem } from "../../../lib/access-problem.js";
import type { Administration } from "../../../lib/administration.js";
import { snakeCase } from "../../../sequence/public/names.js";
import type { Command, CommandResult } from "../../../sequence/public/requests.js";
import type { Backend, CheckpointSigner, ProposeOptions, SecurityWarning } from "../backend.js";
import { type Caller, requestProvenance } from "../schema/caller.js";
import { trackCommits } from "./after-commit.js";
import { NumberFormatter } from "./number-formatter.js";
import { expectResult, type ResultKind } from "./results.js";
import { proposeWithZoneAdvice } from "./zone-advice.js";

type WithoutProvenance<One> = One extends unknown ? Omit<One, "provenance"> : never;

/** The dependencies that all handlers of one server share. */
export interface EndpointDependencies {
  readonly backend: Backend;
  readonly signer: CheckpointSigner;
  readonly formatter: NumberFormatter;
  /** Returns the server's one instance of a class, such as a cache. It is created on first use. */
  shared<Instance>(type: new (backend: Backend) => Instance): Instance;
}

interface Call {
  readonly caller: Caller;
  /** Pass to `backend.propose`: the caller's deadline. */
  readonly writeOptions: ProposeOptions | undefined;
  /**
   * Pass to a slow `backend.query`, so that it counts against the caller's limit on slow reads, and stops when the
   * caller disconnects.
   */
  readonly readOptions: ProposeOptions;
  /** What errors call the idempotency key, if it doesn't travel in the field `idempotency_key`. */
  readonly keyField?: string;
  /** Checks the caller's credentials again (endpoint/still-admitted.ts). @throws Problem */
  readonly confirmAccess?: (() => void | Promise<void>) | undefined;
}

/** The second argument of every handler. */
export interface EndpointContext extends EndpointDependencies, Call {
  /**
   * Proposes a command on behalf of the caller, within the caller's deadline.
   * @param fieldName translates a field of the command to the request's name for it; default: snake case
   * @throws Problem if the command is rejected
   */
  propose<Kind extends ResultKind>(
    command: WithoutProvenance<Command>,
    kind: Kind,
    fieldName?: (field: string) => string,
  ): Promise<Extract<CommandResult, { readonly kind: Kind }>>;
}

/** What only a node's REST server offers its handlers. */
export interface NodeServices {
  readonly administration: Administration;
  /** Whether callers can draw and read without a key. */
  readonly isOpen: () => boolean;
  /** Lists the node's security risks, for GET /cluster. Undefined if the node doesn't report any. */
  readonly securityWarnings: (() => readonly SecurityWarning[]) | undefined;
  /** Lists what is wrong with the node's keys, identity provider and certificates. */
  readonly accessProblems?: (() => readonly AccessProblem[]) | undefined;
  /** Flags for GET /cluster, by which the console chooses its pages. */
  readonly features: Readonly<Record<string, boolean | string>>;
  /** The sequences that plugins are set up to draw from. */
  readonly pluginSequences: readonly string[];
}

export function createDependencies(backend: Backend, signer: CheckpointSigner): EndpointDependencies {
  const instances = new Map<unknown, unknown>();
  return {
    backend,
    signer,
    formatter: new NumberFormatter(),
    shared: (type) => {
      if (!instances.has(type)) instances.set(type, new type(backend));
      return instances.get(type) as InstanceType<typeof type>;
    },
  };
}

/**
 * Runs a handler with the context of one call, over any protocol.
 * @param request its `client_id`, `generated_by` and `correlation_id` go into the audit trail with each command
 */
export function runInContext<Response>(
  dependencies: EndpointDependencies,
  call: Call,
  request: object,
  handle: (context: EndpointContext) => Promise<Response>,
): Promise<Response> {
  const run = (backend: Backend) =>
    handle({
      ...dependencies,
      ...call,
      backend,
      propose: async (command, kind, fieldName = snakeCase) => {
        const authored = { ...command, provenance: requestProvenance(request, call.caller) } as Command;
        return expectResult(await proposeWithZoneAdvice(backend, authored, call.writeOptions), kind, fieldName);
      },
    });
  return trackCommits(dependencies.backend, run, call.confirmAccess);
}
