import { useState } from "preact/hooks";
import { linkTo } from "../address.js";
import type { Drawn } from "../answers.js";
import { useDrawing } from "../draw.js";
import { instant } from "../words.js";
import { Failure } from "./feedback.js";
import { Field } from "./field.js";
import { NumberAction } from "./number-actions.js";

const LAST_MAX = 20;
const FIELDS = [
  ["document_ref", "Document"],
  ["site", "Site"],
  ["partition", "Partition"],
  ["document_type", "Document type"],
] as const;

interface DrawProps {
  readonly prefix: string;
  /** What each counter belongs to, which a draw then has to name. */
  readonly scope: string;
  readonly onDrawn: () => void;
}

/** Draws real numbers, and releases those that aren't needed. */
export function Draw({ prefix, scope, onDrawn }: DrawProps) {
  const { draw, isBusy, error } = useDrawing();
  const [last, setLast] = useState<readonly Drawn[]>([]);
  const submit = async (event: SubmitEvent): Promise<void> => {
    event.preventDefault();
    const form = event.currentTarget as HTMLFormElement;
    const given = [...new FormData(form)].filter(([, value]) => String(value).trim() !== "");
    const drawn = await draw({ prefix, ...Object.fromEntries(given) });
    if (drawn === undefined) return;
    setLast((before) => [drawn, ...before.filter((one) => one.message_id !== drawn.message_id)].slice(0, LAST_MAX));
    // The next number is for another document.
    const document = form.elements.namedItem("document_ref");
    if (document instanceof HTMLInputElement) document.value = "";
    onDrawn();
  };
  const forget = (released: Drawn): void => {
    setLast((before) => before.filter((one) => one !== released));
    onDrawn();
  };
  return (
    <>
      <form class="draw" onSubmit={(event) => void submit(event)}>
        {FIELDS.map(([name, label]) => (
          <Field
            key={name}
            label={label}
            name={name}
            required={name === scope}
            placeholder={name === scope ? "required" : "optional"}
          />
        ))}
        <button type="submit" class="primary" disabled={isBusy}>
          Draw a number
        </button>
      </form>
      <p class="hint">This takes a real number. If you don't need it after all, release it here.</p>
      <Failure error={error} />
      <ol class="drawn" aria-live="polite" aria-label="Numbers drawn on this page">
        {last.map((drawn) => (
          <li key={drawn.message_id}>
            <a class="full-number" href={linkTo(["numbers"], { q: drawn.full_number })}>
              {drawn.full_number}
            </a>
            <span class="aside">
              {drawn.replayed ? "Not new: this document has had it since " : ""}
              {instant(drawn.generated_at)}
            </span>
            {!drawn.replayed && (
              <NumberAction
                kind="release"
                prefix={prefix}
                fullNumber={drawn.full_number}
                messageId={drawn.message_id}
                onDone={() => forget(drawn)}
              />
            )}
          </li>
        ))}
      </ol>
    </>
  );
}
