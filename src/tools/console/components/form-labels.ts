type Form = HTMLFormElement | null;

function controlIn(form: Form, name: string): HTMLInputElement | HTMLSelectElement | undefined {
  const control = form?.elements.namedItem(name);
  return control instanceof HTMLInputElement || control instanceof HTMLSelectElement ? control : undefined;
}

/** A field's label in quotes, or its name if the form doesn't show it. */
export function labelIn(form: Form, name: string): string {
  const parts = [...(controlIn(form, name)?.labels?.[0]?.childNodes ?? [])].filter((part) => part instanceof Text);
  const label = parts
    .map(({ data }) => data)
    .join("")
    .trim();
  return label === "" ? name : `“${label}”`;
}

/** Describes a setting in the form's own words, such as: “Restarts” set to “every year”. */
export function settingIn(form: Form, name: string, value: unknown): string {
  if (typeof value === "boolean") return `${labelIn(form, name)} turned ${value ? "on" : "off"}`;
  const control = controlIn(form, name);
  const options = control instanceof HTMLSelectElement ? [...control.options] : [];
  return `${labelIn(form, name)} set to “${options.find((option) => option.value === String(value))?.text ?? value}”`;
}

/**
 * Matches the parts of an error message that `withLabels` looks at: a setting with its value (the reset rule "never"),
 * other quoted text, or a single word, which may follow a JSON path such as `sequences.0.`.
 */
const TERM = /\bthe ([a-z]+(?: [a-z]+)?) "(\w+)"|"[^"]*"|(?:^[a-z]+\.\d+\.)?([\w:-]+)/g;

/** Matches advice to use an option that no form has. */
const API_ADVICE = /, or (?:send allow_overlap|pass force) .*/;

/**
 * Replaces the API's names in a node's message with the form's labels. What the user typed stays as it is.
 * @param words other words that the form has its own term for
 */
export function withLabels(message: string, form: Form, words: ReadonlyMap<string, string> = new Map()): string {
  const typed = new Set([...(form?.querySelectorAll("input") ?? [])].map(({ value }) => value));
  return message.replace(API_ADVICE, "").replace(TERM, (term, setting = "", value = "", token = "", offset = 0) => {
    const name = setting.replace(" ", "_");
    if (controlIn(form, name) instanceof HTMLSelectElement) return settingIn(form, name, value);
    const word = token.replace(/:$/, "");
    if (word === "" || typed.has(word)) return term;
    // Field names such as "start" and "reason" are also English words. Treat a word as a field name only if it has an
    // underscore, begins the message, or is followed by "must".
    const isName = word.includes("_") || offset === 0 || message.startsWith(" must ", offset + term.length);
    const label = isName && controlIn(form, word) ? labelIn(form, word) : words.get(word);
    return label === undefined ? term : label + token.slice(word.length);
  });
}
