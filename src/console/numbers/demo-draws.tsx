import { unless } from "../../api-calls/errors.js";
import { DEMO_SEQUENCE } from "../cluster/demos-page.js";
import { useShared } from "../state.js";
import { useWrite, WriteFailure } from "../writes/use-write.js";

const SCOPES = ["site-1", "site-2"].flatMap((site) =>
  ["partition-a", "partition-b"].map((partition) => ({ site, partition })),
);

/** Buttons that draw for the demos' sites and partitions, so that the Live page has something to show. */
export function DemoDraws() {
  const { connection } = useShared();
  const write = useWrite({ isRepeatable: true });
  const prefix = DEMO_SEQUENCE;
  const draw = (scope?: (typeof SCOPES)[number]) =>
    void write.run(async ({ key }) => {
      // A plain draw would create the sequence without the reuse of released numbers, which the demos rely on.
      const definition = await unless(["NOT_FOUND"], connection.call("getDefinition", { prefix }));
      if (definition === undefined) await connection.call("demoBasic", {}, { isSingleUse: true });
      await connection.call("drawNumber", { prefix, ...scope }, { idempotencyKey: key });
    });
  return (
    <section class="card">
      <h2>Draw from {prefix}</h2>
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
      <p class="hint">Each click draws a number. If {prefix} doesn't exist yet, it is created with six sample draws.</p>
    </section>
  );
}
