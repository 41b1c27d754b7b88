import type { ComponentChildren } from "preact";
import { Failure, Working } from "../components/feedback.js";
import { sentence } from "../format.js";
import { Typos, useTypos } from "../sequences/typos.js";
import { useLoaded, useShared } from "../state.js";
import { isOutage } from "./condition.js";
import type { Attention } from "./findings.js";
import { loadDoctor } from "./load-doctor.js";

const EVERY_MS = 10_000;

/** Problems and their remedies, the same as in `folio doctor`. */
export function NeedsAttention() {
  const { connection, condition } = useShared();
  // A change of the cluster's state discards the findings, which are then outdated.
  const { value, error } = useLoaded(async () => (await loadDoctor()).loadFindings(connection), condition, EVERY_MS);
  const typos = useTypos();
  const isClear = value?.findings.length === 0 && typos.value?.length === 0 && !error && !typos.error;
  // Without a response there are no findings, but that doesn't mean that all is well.
  if (condition === "unreachable") return null;
  return (
    <section class="card">
      <h2>Needs attention</h2>
      <Failure error={error} />
      {(value ?? error) === undefined && <Working>Checking</Working>}
      {isClear && <p class="good-text">No problems found.</p>}
      <ul class="notes">
        {value?.findings.concat(value.notes).map((finding) => (
          <Note key={`${finding.about} ${finding.problem}`} note={finding} />
        ))}
      </ul>
      <Typos {...typos} />
      {typos.error && !isOutage(condition) && (
        <p class="failure">Couldn't check for mistyped prefixes: {typos.error.message}</p>
      )}
      {value?.isRestricted && (
        <p class="hint">Overlaps and unfinished imports aren't checked, because your key can't read all sequences.</p>
      )}
      {value !== undefined && !value.hasMetrics && (
        <p class="hint">
          Disk space and certificates aren't checked here, because the metrics require a monitoring key.
        </p>
      )}
      {value !== undefined && value.safety.length > 0 && (
        <>
          <h2>
            {value.safety.some((warning) => warning.isUrgent) ? "Security risks" : "Before you expose this cluster"}
          </h2>
          <ul class="notes">
            {value.safety.map((warning) => (
              <Note key={`${warning.about} ${warning.problem}`} note={warning} />
            ))}
          </ul>
        </>
      )}
    </section>
  );
}

function Note({ note: { about, problem, remedy, isUrgent, steps } }: { readonly note: Attention }) {
  return (
    <li class={isUrgent ? "urgent" : ""}>
      <p>
        <strong>{sentence([about, problem.replace(/\.$/, "")].filter(Boolean).join(": "))}</strong>
      </p>
      <p>To do: {remedy}.</p>
      {steps.length > 0 && (
        <details>
          <summary>Runbook</summary>
          <ul class="points">
            {steps.map((step) => (
              <li key={step}>
                <Marked text={step} />
              </li>
            ))}
          </ul>
        </details>
      )}
    </li>
  );
}

/** Matches Markdown's `code`, **strong** and [title](target). */
const MARKS = /`([^`]+)`|\*\*([^*]+)\*\*|\[([^\]]+)\]\(([^)]+)\)/g;

/**
 * Renders one line of the manual, with its `code`, **strong** and [links](elsewhere.md).
 * Nodes don't serve the linked files, so a link becomes the file's name.
 */
function Marked({ text }: { readonly text: string }) {
  const parts: ComponentChildren[] = [];
  let end = 0;
  for (const { 0: mark, 1: code, 2: strong, 3: title, 4: target = "", index } of text.matchAll(MARKS)) {
    parts.push(text.slice(end, index));
    if (code !== undefined) parts.push(<code key={index}>{code}</code>);
    else if (strong !== undefined) parts.push(<strong key={index}>{strong}</strong>);
    else parts.push(`${title} (${target.replace(/#.*$/, "").replace(/^(\.\.\/)?/, "docs/")})`);
    end = index + mark.length;
  }
  return (
    <>
      {parts}
      {text.slice(end)}
    </>
  );
}
