import { Failure } from "../components/feedback.js";
import { Marked } from "../components/markdown.js";
import { sentence } from "../format.js";
import { Typos, useTypos } from "../sequences/typos.js";
import { useLoaded, useShared } from "../state.js";
import { type Attention, loadFindings } from "./findings.js";

const EVERY_MS = 10_000;

/** Problems and their remedies, the same as in `folio doctor`. */
export function NeedsAttention() {
  const { connection } = useShared();
  const { value, error } = useLoaded(() => loadFindings(connection), "findings", EVERY_MS);
  const typos = useTypos();
  return (
    <section class="card">
      <h2>Needs attention</h2>
      <Failure error={error} />
      {value?.findings.length === 0 && !typos.value?.length && <p class="good-text">Nothing is wrong.</p>}
      <ul class="notes">
        {value?.findings.map((one) => (
          <Note key={`${one.about} ${one.problem}`} note={one} />
        ))}
      </ul>
      <Typos {...typos} />
      {value !== undefined && !value.hasMetrics && (
        <p class="hint">
          Disks, certificates and the ends of ranges are not checked here: the nodes show them to monitoring only.
        </p>
      )}
      {value !== undefined && value.safety.length > 0 && (
        <>
          <h2>{value.safety.some((one) => one.isUrgent) ? "Open to others" : "Before others can reach it"}</h2>
          <ul class="notes">
            {value.safety.map((one) => (
              <Note key={`${one.about} ${one.problem}`} note={one} />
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
