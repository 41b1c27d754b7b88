import type { Cluster } from "../../admin/responses.js";
import { useShared } from "../state.js";

/** Shows who is signed in, according to the cluster. */
export function SignedIn() {
  const { connection, cluster } = useShared();
  if (!connection.hasKey) return null;
  const signOut = (): void => {
    connection.setKey("");
    // Reload, so that nothing that was read with the key stays on the page.
    location.reload();
  };
  return (
    <p class="signed-in">
      <span>{callerText(cluster?.caller)}</span>
      <button type="button" class="quiet" onClick={signOut}>
        Sign out
      </button>
    </p>
  );
}

function callerText(caller: Cluster["caller"] | undefined): string {
  if (caller === undefined) return "";
  if (caller.principal === "anonymous") return "Unknown key";
  if (!caller.principal.startsWith("key:")) return `Signed in as ${caller.principal}`;
  return caller.is_administrator ? "Signed in as administrator" : "Signed in with an unnamed key";
}
