import { useState } from "preact/hooks";
import { unless } from "../../api-calls/errors.js";
import { NumberLink } from "../components/number-link.js";
import { capitalised } from "../format.js";
import { useShared } from "../state.js";
import { useWrite, WriteFailure } from "../writes/use-write.js";
import { DemoFigures } from "./demo-figures.js";
import { DEMO_SEQUENCE } from "./demos.js";

const SCOPES = ["site-1", "site-2"].flatMap((site) =>
  ["partition-a", "partition-b"].map((partition) => ({ site, partition })),
);
/** The invoice types of the multi-site service that Folio replaces. */
const TYPES = ["on-cycle", "off-cycle", "simulated", "suppressed"] as const;

/** Buttons that draw for the demos' sites, partitions and invoice types, so that the page has something to show. */
export function DemoDraws() {
  const { connection } = useShared();
  const write = useWrite({ isRepeatable: true });
  const [type, setType] = useState<string>(TYPES[0]);
  const [last, setLast] = useState<{ readonly number: string; readonly drawnFor: string }>();
  const prefix = DEMO_SEQUENCE;
  const draw = (scope?: (typeof SCOPES)[number]) =>
    void write.run(async ({ key }) => {
      // With AUTO_CREATE, a plain draw would create the sequence without the reuse of released numbers, which the demos
      // rely on. Without it, the demo's error says how to define the sequence.
      const definition = await unless(["NOT_FOUND"], connection.call("getDefinition", { prefix }));
      if (definition === undefined) await connection.call("demoBasic", {}, { isSingleUse: true });
      const request = { prefix, ...scope, document_type: type };
      const drawn = await connection.call("drawNumber", request, { idempotencyKey: key });
      setLast({ number: drawn.full_number, drawnFor: `${scope?.site} / ${scope?.partition}, ${type}` });
    });
  return (
    <section class="card demo-draws">
      <h2>Draw from {prefix}</h2>
      <DemoFigures />
      <p class="hint">
        Each button draws a number for its site and partition. All four invoice types use up real numbers.
      </p>
      <fieldset class="tokens" disabled={write.isLocked}>
        <legend class="hint">Invoice type</legend>
        {TYPES.map((one) => (
          <label key={one} class="token">
            <input type="radio" name="document_type" checked={one === type} onChange={() => setType(one)} />
            {capitalised(one)}
          </label>
        ))}
      </fieldset>
      <p class="hint">
        <b>On-cycle</b> invoices come from the regular billing run, and <b>off-cycle</b> ones are issued between runs.{" "}
        <b>Simulated</b> ones come from a trial run, and <b>suppressed</b> ones are held back from the customer. Here
        the type is only recorded with the draw.
      </p>
      <div class="buttons">
        {SCOPES.map((scope) => (
          <button key={scope} type="button" disabled={write.isLocked} onClick={() => draw(scope)}>
            {scope.site} / {scope.partition}
          </button>
        ))}
        {write.isLocked && (
          <button type="button" class="primary" onClick={() => draw()}>
            Send again
          </button>
        )}
      </div>
      <WriteFailure write={write} />
      <div aria-live="polite">
        {last !== undefined && (
          <p class="preview">
            <NumberLink prefix={prefix} text={last.number} /> <span class="aside">{last.drawnFor}</span>
          </p>
        )}
      </div>
    </section>
  );
}
