import type { CommandContext } from "../apply-context.js";
import type { CommandKind } from "../command-kind.js";
import { type Refused, refused } from "../rejection.js";
import { messageIdOf } from "../state/idempotency-record.js";
import type { Provenance } from "../state/provenance.js";
import type { SequenceState } from "../state/state.js";

/** Adds to the records of a sequence what their readers should know. It changes nothing else. */
export interface Explain {
  readonly kind: "explain";
  readonly provenance: Provenance;
  readonly prefix: string;
  readonly reason: string;
  /** The document that it is about; "": the sequence as a whole. */
  readonly documentRef: string;
}

export interface Explained {
  readonly kind: "explained";
  /** Of the record. */
  readonly messageId: string;
}

const AUDIT_FIELDS = { reason: "text", documentRef: "text" } as const;

export const EXPLAIN: CommandKind<Explain, Explained, typeof AUDIT_FIELDS> = {
  result: "explained",
  level: 5,
  toMessage: (command) => command,
  fromMessage: (message, provenance) => ({ kind: "explain", provenance, ...message }),
  apply: applyExplain,
  toRecord: () => ({}),
  fromRecord: (_record, _command, place) => ({ kind: "explained", messageId: messageIdOf(place) }),
  audit: {
    fields: AUDIT_FIELDS,
    detailsOf: (_record, { reason, documentRef }) => ({ reason, documentRef }),
  },
};

function applyExplain(
  state: SequenceState,
  { prefix, documentRef }: Explain,
  context: CommandContext,
): Explained | Refused {
  if (state.sequence(prefix) === undefined) return refused("NOT_FOUND", "prefix", `there is no sequence ${prefix}`);
  state.indexAudit(prefix, context.index);
  if (documentRef !== "") state.indexExplanation(prefix, context.index);
  return { kind: "explained", messageId: messageIdOf(context) };
}
