import type { Logger } from "pino";
import { errorText } from "../../lib/thrown.js";
import type { StartedMemberChange } from "../../raft/host.js";
import type { NodeBackend } from "./backend.js";

/** The journal's name for changes that a node makes without a caller. */
const NODE = "node";

/** Records who changed the membership in the audit trail. It runs at the leader, which handles every change. */
export function noteMemberChange(
  { action, nodeId, address, by }: StartedMemberChange,
  backend: Pick<NodeBackend, "proposeInternal">,
  logger: Logger,
): void {
  const { principal = NODE, requestId = "" } = by ?? {};
  const provenance = { principal, clientId: "", generatedBy: "", correlationId: "", requestId };
  backend.proposeInternal({ kind: "noteMember", provenance, action, nodeId, address }).catch((error: unknown) => {
    const reason = errorText(error);
    logger.warn(
      { action, nodeId, principal, reason },
      "the membership change could not be recorded in the audit trail",
    );
  });
}
