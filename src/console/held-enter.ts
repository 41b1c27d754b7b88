/**
 * Makes a held Enter count once. The keyboard's repeats would otherwise press whatever the first press brought up, and
 * so accept a new price or a warning that the user hasn't read.
 */
export function ignoreHeldEnter(): void {
  const onKey = (event: KeyboardEvent): void => {
    if (event.key !== "Enter" || !event.repeat || event.target instanceof HTMLTextAreaElement) return;
    event.preventDefault();
    event.stopImmediatePropagation();
  };
  addEventListener("keydown", onKey, { capture: true });
}
