import { loadDoctor } from "../cluster/load-doctor.js";
import { pluralize } from "../format.js";
import { linkTo } from "../router.js";
import { useAttempt, useLoaded, useShared } from "../state.js";

const EVERY_MS = 30_000;
/** A sequence that has issued more numbers than this is probably in real use, so it gets no Deactivate button. */
const DEACTIVATE_MAX = 100;

export function useTypos() {
  const { connection } = useShared();
  return useLoaded(async () => (await loadDoctor()).loadTypos(connection), "typos", EVERY_MS);
}

/** Lists probable typos: sequences that a draw created automatically, with a prefix very like an existing one. */
export function Typos({ value: typos = [], reload }: ReturnType<typeof useTypos>) {
  const { connection, may, showToast } = useShared();
  const attempt = useAttempt();
  const act = (call: () => Promise<unknown>, done: string) =>
    void attempt(() => call().then(() => showToast(done))).then(reload);
  return (
    <ul class="notes">
      {typos.map(({ prefix, meant, issued, version }) => {
        // Deactivate the sequence instead of deleting it. Otherwise the next draw with the same typo would create it
        // again, and repeat its numbers.
        const headers = { "if-match": `"${version}"` };
        const deactivate = () => connection.call("setDefinition", { prefix, is_active: false }, { headers });
        // Saving the definition unchanged marks it as defined by a person, so it is no longer reported as a typo.
        const keep = () => connection.call("setDefinition", { prefix }, { headers: { "if-match": "*" } });
        return (
          <li key={prefix} class="urgent">
            <p>
              <strong>
                {prefix} looks like a typo for {meant}.
              </strong>{" "}
              A draw created it, and it has issued{" "}
              <a href={linkTo(["numbers"], { prefix })}>{pluralize(issued, "number")}</a>. If you deactivate it, its
              records stay, and further draws from {prefix} are rejected.
            </p>
            {may("operator", "allSites") && (
              <div class="buttons">
                {issued <= DEACTIVATE_MAX && (
                  <button type="button" onClick={() => act(deactivate, `${prefix} was deactivated`)}>
                    Deactivate {prefix}
                  </button>
                )}
                <button type="button" onClick={() => act(keep, `${prefix} was kept`)}>
                  Keep {prefix}
                </button>
              </div>
            )}
          </li>
        );
      })}
    </ul>
  );
}
