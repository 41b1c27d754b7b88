import type * as stored from "../generated/folio/sequence/v1/sequence.js";
import type { CommandContext, CommandPlace } from "./apply-context.js";
import type { Definition } from "./definition/definition.js";
import type { NumberRenderers } from "./format/render.js";
import type { Refused } from "./rejection.js";
import type { EarlierPrincipals } from "./state/draw-request.js";
import type { NormalForms } from "./state/normalize.js";
import type { Provenance } from "./state/provenance.js";
import type { NumberRange } from "./state/series.js";
import type { SequenceState } from "./state/state.js";

/** Every command that the log can carry, and every outcome that the journal can keep. */
export type CommandMessage = NonNullable<stored.Command["body"]>;
export type ResultMessage = NonNullable<stored.Result["body"]>;

type Named<Message extends { readonly $case: string }, Name> = Extract<Message, { readonly $case: Name }>;

/** Optional fields that few commands use. */
type Rare = NormalForms & EarlierPrincipals;

/** All fields, so that none is forgotten; one that may be absent is undefined then. */
export type Whole<Fields> = Fields extends unknown
  ? { readonly [Name in Exclude<keyof Required<Fields>, keyof Rare>]: Fields[Name] } & Pick<
      Fields,
      keyof Fields & keyof Rare
    >
  : never;

/** What a field of the audit trail holds: the edges describe and write it accordingly. */
export interface AuditValues {
  readonly text: string;
  readonly integer: number;
  readonly flag: boolean;
  readonly range: NumberRange;
  readonly ranges: readonly NumberRange[];
  /** What was changed, by the names of its settings. */
  readonly settings: Readonly<Record<string, unknown>>;
}
export type AuditFields = Readonly<Record<string, keyof AuditValues>>;
export type AuditDetails<Fields extends AuditFields> = { readonly [Name in keyof Fields]: AuditValues[Fields[Name]] };

/** What is needed to rebuild an outcome, besides the command and its record. */
export interface History {
  /** Reads any version that a definition ever had. */
  definitionVersion(prefix: string, version: number): Definition;
  readonly renderers: NumberRenderers;
}

/**
 * All that the domain knows of one kind of command; each has a file in commands/, and command.ts lists them. The log and
 * the journal keep messages (proto/folio/sequence/v1) whose names are those of the command and of its result.
 */
export interface CommandKind<
  Command extends { readonly kind: CommandMessage["$case"] },
  Result extends { readonly kind: ResultMessage["$case"] },
  /** never: the audit trail does not tell it. */
  Fields extends AuditFields,
> {
  /** What its results are called. */
  readonly result: Result["kind"];

  /**
   * The cluster's level from which on it may be given (src/raft/state-machine/feature-levels.ts): members that run an earlier version could not
   * read it. A new command has the newest level.
   */
  readonly level: number;
  /** Where some of its fields came later: the level that this very command needs. */
  levelOf?(command: Command): number;

  /** As the log carries it. Numbers are safe integers from 0 on: the codec insists. */
  toMessage(command: Command): Named<CommandMessage, Command["kind"]>["value"];
  fromMessage(message: Named<CommandMessage, Command["kind"]>["value"], provenance: Provenance): Whole<Command>;

  /** Deterministic: its inputs are the state, the command and its place in the log. What it refuses changes nothing. */
  apply(state: SequenceState, command: Command, context: CommandContext): Result | Refused;

  /** What the journal keeps of the result: enough, with the command beside it, to tell it again at any later time. */
  toRecord(result: Result, command: Command): Named<ResultMessage, Result["kind"]>["value"];
  fromRecord(
    record: Named<ResultMessage, Result["kind"]>["value"],
    command: Command,
    place: CommandPlace,
    history: History,
  ): Result;

  /** How the audit trail tells it, as an event of the result's name; undefined: never. */
  readonly audit: Audit<Command, Named<ResultMessage, Result["kind"]>["value"], Fields> | undefined;
}

interface Audit<Command, Record, Fields extends AuditFields> {
  readonly fields: Fields;
  /** @returns undefined for what left no trace; a field that is undefined is left out */
  detailsOf(
    record: Record,
    command: Command,
    place: CommandPlace,
    history: History,
  ): { readonly [Name in keyof Fields]: AuditDetails<Fields>[Name] | undefined } | undefined;
}
