const utf16 = (text: string) => Buffer.from(text, "utf16le");

/** The encodings and line endings with which editors save the same text. */
export const WAYS_TO_SAVE: Readonly<Record<string, (text: string) => Buffer>> = {
  "UTF-8": (text) => Buffer.from(text),
  "UTF-8 with a byte order mark": (text) => Buffer.from(`\ufeff${text}`),
  "Windows line endings": (text) => Buffer.from(text.replaceAll("\n", "\r\n")),
  "Windows line endings, converted twice": (text) => Buffer.from(text.replaceAll("\n", "\r\r\n")),
  "old Mac line endings": (text) => Buffer.from(text.replaceAll("\n", "\r")),
  "no final line break": (text) => Buffer.from(text.trimEnd()),
  "UTF-16, as PowerShell writes it": (text) => utf16(`\ufeff${text.replaceAll("\n", "\r\n")}`),
  "UTF-16, big-endian": (text) => utf16(`\ufeff${text}`).swap16(),
};
