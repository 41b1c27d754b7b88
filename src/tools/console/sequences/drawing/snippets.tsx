import { useState } from "preact/hooks";
import { Failure } from "../../components/feedback.js";
import { loadBundle } from "../../load-bundle.js";
import { useLoaded, useShared, useToday } from "../../state.js";

/** The draw call, for a developer to copy. */
export function Snippets({ prefix, scope }: { readonly prefix: string; readonly scope: string }) {
  const { cluster, connection, showToast } = useShared();
  const [language, setLanguage] = useState("curl");
  const grpcAddresses = (cluster?.nodes ?? []).map((node) => node.grpc_address).filter((address) => address !== "");
  const { value: samples, error } = useLoaded(() => loadBundle(import("./samples.js")), "samples");
  const today = useToday(prefix);
  const target = { bases: [...connection.bases].sort(), grpcAddresses, prefix, scope };
  const snippets = samples && today.value ? samples.buildSamples({ ...target, date: today.value.day }) : [];
  const text = snippets.find((snippet) => snippet.language === language)?.text ?? "";
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(text);
      showToast("Copied");
    } catch {
      // Browsers only allow this over HTTPS or on localhost.
      showToast("Your browser blocked access to the clipboard. Select and copy the text instead.", "bad");
    }
  };
  return (
    <details class="card">
      <summary>Draw from your program</summary>
      <p class="hint">
        Send your document's UUID. If you send it again, you get the same number, so a retry never uses up a second one.
        An auto-increment key isn't enough: it can recur after your database is restored. If the document has a date,
        send that too, so that it is numbered in its own period. Otherwise leave the date out, and store the one that
        Folio returns.
      </p>
      <Failure error={error ?? today.error} />
      <fieldset class="tokens">
        <legend class="unseen">Language</legend>
        {snippets.map((snippet) => (
          <label key={snippet.language} class="token">
            <input
              type="radio"
              name="language"
              checked={snippet.language === language}
              onChange={() => setLanguage(snippet.language)}
            />
            {snippet.language}
          </label>
        ))}
      </fieldset>
      {/* Long lines scroll, also by the keyboard. */}
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a scrollable region must be reachable by keyboard */}
      <pre class="code" tabIndex={0}>
        {text}
      </pre>
      <div class="actions">
        <button type="button" onClick={() => void copy()}>
          Copy
        </button>
      </div>
    </details>
  );
}
