import { useState } from "preact/hooks";
import { snippetsOf } from "../../admin/snippets.js";
import { useShared } from "../state.js";

/** The draw call, for a developer to copy. */
export function Snippets({ prefix, scope }: { readonly prefix: string; readonly scope: string }) {
  const { showToast } = useShared();
  const [language, setLanguage] = useState("curl");
  const snippets = snippetsOf({ bases: [new URL("..", location.href).href], prefix, scope });
  const text = snippets.find((one) => one.language === language)?.text ?? "";
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(text);
      showToast("Copied");
    } catch {
      // Browsers allow it to pages that came over HTTPS or from this machine.
      showToast("Your browser doesn't let this page copy. Select the text instead.", "bad");
    }
  };
  return (
    <section class="card">
      <h2>Draw from your program</h2>
      <p class="hint">
        Send the id of your document. If you send it again, you get the same number: a retry never uses up a second one.
        Add the addresses of your other nodes, and the program switches when one fails.
      </p>
      <fieldset class="tokens">
        <legend class="unseen">Language</legend>
        {snippets.map((one) => (
          <label key={one.language} class="token">
            <input
              type="radio"
              name="language"
              checked={one.language === language}
              onChange={() => setLanguage(one.language)}
            />
            {one.language}
          </label>
        ))}
      </fieldset>
      {/* Long lines scroll, also by the keyboard. */}
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls has to be reached */}
      <pre class="code" tabIndex={0}>
        {text}
      </pre>
      <div class="actions">
        <button type="button" onClick={() => void copy()}>
          Copy
        </button>
      </div>
    </section>
  );
}
