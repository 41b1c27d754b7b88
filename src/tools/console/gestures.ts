/** The usual limit of a double click. An Enter that follows another one this soon belongs to the same gesture. */
const REPEAT_MS = 500;

/**
 * Makes a double click, and a held or repeated Enter, count once. The repeat would otherwise press whatever the first
 * press brought up, and so ship a paid order, or accept a warning that the user hasn't read. A button with
 * `data-repeats`, such as a cart's Add button, counts every press.
 */
export function countGesturesOnce(): void {
  let pressed: EventTarget | null = null;
  /** When Enter was last pressed, unless the user has done something else since. */
  let enterAtMs = Number.NaN;
  const press = (event: Event, isRepeat: boolean): void => {
    const { target } = event;
    const mayRepeat = target === pressed && target instanceof HTMLElement && "repeats" in target.dataset;
    if (!isRepeat) pressed = target;
    if (!isRepeat || mayRepeat) return;
    event.preventDefault();
    event.stopImmediatePropagation();
  };
  const endEnter = (): void => {
    enterAtMs = Number.NaN;
  };
  const onKey = (event: KeyboardEvent): void => {
    const isEnter = event.key === "Enter" && !(event.target instanceof HTMLTextAreaElement);
    // `timeStamp` is when the key was pressed, however late a busy page hears of it.
    if (isEnter) press(event, event.repeat || Math.abs(event.timeStamp - enterAtMs) <= REPEAT_MS);
    enterAtMs = isEnter ? event.timeStamp : Number.NaN;
  };
  addEventListener("click", (event) => press(event, event.detail > 1), { capture: true });
  addEventListener("keydown", onKey, { capture: true });
  for (const type of ["pointerdown", "input"]) addEventListener(type, endEnter, { capture: true });
}

/** A form's `onKeyDown` that leaves submitting to its button, because people press Enter to finish a field. */
export function ignoreEnterInFields(event: KeyboardEvent): void {
  if (event.key === "Enter" && (event.target as Element).matches("input, select")) event.preventDefault();
}
