// A barcode scanner is a keyboard that types an id and Enter, into whatever has the focus. Outside the fields, all text
// goes to the search field. Inside one, only its pace tells a scanner from a person.

/** The longest pause between a scanner's keys. */
const PAUSE_MS = 50;
/** People hit a key or two and Enter at a scanner's pace, as in the quantity 12. A scan is longer. */
const LENGTH_MIN = 3;
/** Keys that only change the next character. "Dead" is an accent, such as the ´ of É. */
const MODIFIERS = ["Shift", "Control", "Alt", "AltGraph", "CapsLock", "NumLock", "Dead"];

/** Characters that were typed at a scanner's pace. */
export interface Burst {
  readonly text: string;
  /** The time of the last one. */
  readonly atMs: number;
  /** The field in which it began, and the text that the field had until then. */
  readonly field: HTMLInputElement;
  readonly before: string;
}

interface Listener {
  /** Gets a scan into a quantity. */
  readonly onScan: (id: string) => void;
  /** Gets each Enter in the search field, whose text stays as it was typed, and the scan that it may have ended. */
  readonly onSearch: (field: HTMLInputElement, scan: Burst | undefined) => void;
}

/**
 * Sends text to the search field unless another field has the focus, and reports each scan. A password field is left
 * alone. Only text moves the focus to the search field, because that opens a phone's keyboard.
 * @returns a function that stops listening
 */
export function listenForScans(search: HTMLInputElement, { onScan, onSearch }: Listener): () => void {
  let burst: Burst | undefined;
  const enterSearch = (): void => {
    search.focus();
    search.select();
  };
  const onEnter = (event: KeyboardEvent, field: HTMLInputElement, ended: Burst | undefined): void => {
    event.preventDefault();
    const scan = ended !== undefined && ended.text.trim().length >= LENGTH_MIN ? ended : undefined;
    if (field === search) {
      onSearch(field, scan);
      return;
    }
    // Enter ends a quantity, so that the next id isn't appended to it.
    field.blur();
    if (scan === undefined) return;
    // The characters had to reach the field, because they could have been a person's until Enter came.
    setText(field, scan.before);
    onScan(scan.text.trim());
  };
  const onKey = (event: KeyboardEvent): void => {
    // No id begins with a space, which is how a person presses a button.
    const isText = (isCharacter(event) && event.key !== " ") || event.key === "Dead";
    if (isText && focusedField() === undefined) enterSearch();
    const field = focusedField();
    if (field === undefined || field.type === "password" || MODIFIERS.includes(event.key)) return;
    // `timeStamp` is when the key was pressed, however late a busy page hears of it.
    const running = burst?.field === field && event.timeStamp - burst.atMs <= PAUSE_MS ? burst : undefined;
    const begun = running ?? { text: "", field, before: field.value };
    burst = isCharacter(event) ? { ...begun, text: begun.text + event.key, atMs: event.timeStamp } : undefined;
    if (event.key === "Enter") onEnter(event, field, running);
  };
  const onPaste = (event: ClipboardEvent): void => {
    if (focusedField() !== undefined) return;
    event.preventDefault();
    search.focus();
    setText(search, (event.clipboardData?.getData("text") ?? "").trim().slice(0, search.maxLength));
  };
  addEventListener("keydown", onKey, { capture: true });
  addEventListener("paste", onPaste);
  return () => {
    removeEventListener("keydown", onKey, { capture: true });
    removeEventListener("paste", onPaste);
  };
}

function focusedField(): HTMLInputElement | undefined {
  return document.activeElement instanceof HTMLInputElement ? document.activeElement : undefined;
}

function isCharacter({ key, ctrlKey, altKey, metaKey, repeat }: KeyboardEvent): boolean {
  // Windows reports AltGr as Ctrl and Alt together.
  const isShortcut = metaKey || (ctrlKey && !altKey);
  // Some browsers fill in a form with events that have no key.
  return key?.length === 1 && !isShortcut && !repeat;
}

function setText(field: HTMLInputElement, text: string): void {
  field.value = text;
  field.dispatchEvent(new Event("input"));
}
