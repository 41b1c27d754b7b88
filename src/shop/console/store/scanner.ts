// A barcode scanner is a keyboard that types an id and Enter, into whatever has the focus. Only its pace tells it from
// a person.

/** The longest pause between a scanner's keys in a field, where people type too. */
const FIELD_PAUSE_MS = 50;
/** People have no reason to type anywhere else, so even a slow scanner is recognised there. */
const PAUSE_MS = 500;
/** People hit a key or two and Enter at a scanner's pace, as in the quantity 12. In a field, a scan is longer. */
const FIELD_LENGTH_MIN = 3;
/** Keys that only change the next character. "Dead" is an accent, such as the ´ of É. */
const MODIFIERS = ["Shift", "Control", "Alt", "AltGraph", "CapsLock", "NumLock", "Dead"];

/** Characters that were typed at a scanner's pace. */
export interface Burst {
  readonly text: string;
  /** The time of the last one. */
  readonly atMs: number;
  /** The field in which it began, if any, and the text that the field had until then. */
  readonly field: HTMLInputElement | undefined;
  readonly before: string;
}

interface Listener {
  /** Gets a scan outside the search field. */
  readonly onScan: (id: string) => void;
  /** Gets each Enter in the search field, whose text stays as it was typed, and the scan that it may have ended. */
  readonly onSearch: (field: HTMLInputElement, scan: Burst | undefined) => void;
}

/**
 * Reports each scan, and keeps it from acting on the focused control. A password field is left alone. No field gets the
 * focus, because that would open a phone's keyboard.
 * @returns a function that stops listening
 */
export function listenForScans({ onScan, onSearch }: Listener): () => void {
  let burst: Burst | undefined;
  let reportedAtMs = Number.NEGATIVE_INFINITY;
  const onEnter = (event: KeyboardEvent, ended: Burst | undefined): void => {
    const field = fieldOf(event);
    const isSearch = field?.type === "search";
    const scan = ended !== undefined && isScan(ended) ? ended : undefined;
    // Some scanners end with two line breaks.
    const isSecond = ended === undefined && event.timeStamp - reportedAtMs <= FIELD_PAUSE_MS;
    if (scan === undefined && !isSearch && !isSecond) return;
    event.preventDefault();
    event.stopPropagation();
    if (isSecond) return;
    reportedAtMs = event.timeStamp;
    if (isSearch) onSearch(field, scan);
    else if (scan !== undefined) {
      undoTyping(scan);
      onScan(scan.text.trim());
    }
  };
  const onKey = (event: KeyboardEvent): void => {
    if (fieldOf(event)?.type === "password" || MODIFIERS.includes(event.key)) return;
    const running = burst !== undefined && continues(burst, event) ? burst : undefined;
    burst = isCharacter(event) ? withCharacter(running, event) : undefined;
    if (event.key === "Enter") onEnter(event, running);
    // Outside a field, a space would press the focused button, and a slash may open the browser's own search.
    else if (burst !== undefined && fieldOf(event) === undefined) event.preventDefault();
  };
  // Pasted text comes without keys. An Enter that follows it is no second line break, however soon it comes.
  const onInput = ({ isTrusted }: Event): void => {
    if (isTrusted) reportedAtMs = Number.NEGATIVE_INFINITY;
  };
  addEventListener("keydown", onKey, { capture: true });
  addEventListener("input", onInput, { capture: true });
  return () => {
    removeEventListener("keydown", onKey, { capture: true });
    removeEventListener("input", onInput, { capture: true });
  };
}

function fieldOf({ target }: KeyboardEvent): HTMLInputElement | undefined {
  return target instanceof HTMLInputElement ? target : undefined;
}

function isScan({ text, field }: Burst): boolean {
  return field === undefined || text.trim().length >= FIELD_LENGTH_MIN;
}

/** `timeStamp` is when the key was pressed, however late a busy page hears of it. */
function continues({ atMs, field }: Burst, { timeStamp }: KeyboardEvent): boolean {
  return timeStamp - atMs <= (field === undefined ? PAUSE_MS : FIELD_PAUSE_MS);
}

function withCharacter(burst: Burst | undefined, event: KeyboardEvent): Burst | undefined {
  const { key, timeStamp: atMs } = event;
  if (burst !== undefined) return { ...burst, text: burst.text + key, atMs };
  // No id begins with a space, which is how a person presses a button.
  if (key === " ") return undefined;
  const field = fieldOf(event);
  return { text: key, atMs, field, before: field?.value ?? "" };
}

function isCharacter({ key, ctrlKey, altKey, metaKey, repeat }: KeyboardEvent): boolean {
  // Windows reports AltGr as Ctrl and Alt together.
  const isShortcut = metaKey || (ctrlKey && !altKey);
  // Some browsers fill in a form with events that have no key.
  return key?.length === 1 && !isShortcut && !repeat;
}

/** The characters had to reach the field, because they could have been a person's until Enter came. */
function undoTyping({ field, before }: Burst): void {
  if (field === undefined) return;
  field.value = before;
  field.dispatchEvent(new Event("input"));
  // A quantity that is being edited wouldn't show a piece that the scan adds to its line.
  if (field.type === "number") field.blur();
}
