import type { ComponentChildren } from "preact";
import type { Member } from "../../api-calls/responses.js";
import { pluralize } from "../format.js";

interface NodeCardProps {
  readonly node: Member;
  readonly leader: number | null;
  /** More terms and descriptions for the card's list. */
  readonly details?: ComponentChildren;
  readonly children?: ComponentChildren;
}

/** A node's role, term and lag. */
export function NodeCard({ node, leader, details, children }: NodeCardProps) {
  const { id, role, reachable, term, lag } = node;
  return (
    <li class={`card node ${id === leader ? "leads" : ""} ${reachable ? "" : "away"}`}>
      <h2>
        Node {id} <span class="role">{reachable ? role : "unreachable"}</span>
      </h2>
      <dl>
        <dt>Term</dt>
        <dd>{term ?? "unknown"}</dd>
        <dt>Behind by</dt>
        <dd>{lag === null ? "unknown" : pluralize(lag, "entry", "entries")}</dd>
        {node.ready === false && (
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
