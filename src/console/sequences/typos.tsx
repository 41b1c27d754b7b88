import { loadTypos } from "../cluster/findings.js";
import { pluralize } from "../format.js";
import { linkTo } from "../router.js";
import { useLoaded, useShared } from "../state.js";

const EVERY_MS = 30_000;
/** A sequence with more numbers is in real use: one click must not make it repeat them. */
const DELETABLE_MAX = 100;

export function useTypos() {
  const { connection } = useShared();
  return useLoaded(() => loadTypos(connection), "typos", EVERY_MS);
}

/** Lists the sequences that a draw created with nearly the same prefix as another. */
export function Typos({ value: typos = [], reload }: ReturnType<typeof useTypos>) {
  const { connection, withKey, showToast } = useShared();
  const act = (call: () => Promise<unknown>, done: string): void => {
    void withKey(call)
      .then(
        () => showToast(done),
        (failure: Error) => showToast(failure.message, "bad"),
      )
      .then(reload);
  };
  return (
    <ul class="notes">
      {typos.map(({ prefix, meant, issued, version }) => {
        const name = encodeURIComponent(prefix);
        const query = new URLSearchParams({
          reason: `a typo for ${meant}`,
          force: "true",
          expected_version: String(version),
        });
        const remove = () => connection.delete(`api/v1/sequences/${name}?${query}`);
        const keep = () => connection.post(`api/v1/config/${name}`, { body: {}, headers: { "if-match": "*" } });
        return (
          <li key={prefix} class="urgent">
            <p>
              <strong>
                {prefix} looks like a typo for {meant}.
              </strong>{" "}
              A draw created it, and it has issued{" "}
              <a href={linkTo(["numbers"], { prefix })}>{pluralize(issued, "number")}</a>. If you delete it, its records
              stay, and another draw from {prefix} starts at 1 again.
            </p>
            <div class="buttons">
              {issued <= DELETABLE_MAX && (
                <button type="button" onClick={() => act(remove, `${prefix} was deleted`)}>
                  Delete {prefix}
                </button>
              )}
              <button type="button" onClick={() => act(keep, `${prefix} stays`)}>
                Keep {prefix}
              </button>
            </div>
          </li>
        );
      })}
    </ul>
  );
}
