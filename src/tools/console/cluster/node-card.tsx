import type { ComponentChildren } from "preact";
import type { Member } from "../../api-calls/responses.js";
import { pluralize } from "../format.js";
import { useShared } from "../state.js";

interface NodeCardProps {
  readonly node: Member;
  readonly leader: number | null;
  /** More terms and descriptions for the card's list. */
  readonly details?: ComponentChildren;
  readonly children?: ComponentChildren;
}

/** A node's role, term and lag. */
export function NodeCard({ node, leader, details, children }: NodeCardProps) {
  const { condition } = useShared();
  const { id, role, reachable } = node;
  const isKnown = condition !== "unreachable" && condition !== "unknown";
  // An unreachable node's last report is outdated, and so is the whole status if no node gives a new one.
  const { term = null, lag = null, ready } = isKnown && reachable ? node : {};
  const isAway = isKnown ? !reachable : condition === "unreachable";
  return (
    <li class={`card node ${isAway ? "away" : isKnown && id === leader ? "leads" : ""}`}>
      <h2>
        {node.name ?? `Node ${id}`} <span class="role">{isAway ? "unreachable" : isKnown ? role : "unknown"}</span>
      </h2>
      <dl>
        <dt>Term</dt>
        <dd>{term ?? "unknown"}</dd>
        <dt>Behind by</dt>
        <dd>{lag === null ? "unknown" : pluralize(lag, "entry", "entries")}</dd>
        {ready === false && (
          <>
            <dt>Ready</dt>
            <dd>no</dd>
          </>
        )}
        {details}
      </dl>
      {children}
    </li>
  );
}
