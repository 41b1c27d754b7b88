import { isMap, isScalar, LineCounter, type ParsedNode, parseDocument, type ScalarTag, type YAMLError } from "yaml";
import { SequencesFileError } from "./read-text.js";

/** A parsed YAML document that can locate its values' lines. */
export interface YamlText {
  /**
   * Maps, lists and strings only, so that a prefix 007 and a description 2026 stay as written. An explicit `null` is
   * null, and an empty value undefined.
   */
  readonly value: unknown;
  /** The line of the deepest of these nested keys that is written in place, not through an alias. */
  lineOf(...names: readonly string[]): number;
}

/** Limits alias expansion, which could make a small file huge. */
const ALIASES_MAX = 1000;

const ABSENT: ScalarTag = {
  tag: "tag:yaml.org,2002:null",
  default: true,
  test: /^(?:null)?$/,
  resolve: (text) => (text === "" ? undefined : null),
};

const IN_QUOTES = "a text with any of { } [ ] % : # & * ! in it goes in quotes";

/** Parses YAML, which includes JSON. @throws SequencesFileError */
export function readYaml(text: string): YamlText {
  const lines = new LineCounter();
  const parse = () =>
    parseDocument<ParsedNode>(text, {
      schema: "failsafe",
      customTags: [ABSENT],
      merge: true,
      lineCounter: lines,
      prettyErrors: false,
      logLevel: "error",
    });
  const lineAt = (offset: number) => lines.linePos(offset).line;
  const document = withinStack(parse);
  const [error] = document.errors;
  if (error !== undefined) throw new SequencesFileError(sentenceOf(error), lineAt(error.pos[0]));
  const value: unknown = withinStack(() => document.toJS({ mapAsMap: true, maxAliasCount: ALIASES_MAX }));
  const lineOf = (...names: readonly string[]): number => {
    let offset = document.contents?.range[0] ?? 0;
    let node: unknown = document.contents;
    for (const name of names) {
      const pair = isMap(node) ? node.items.find(({ key }) => isScalar(key) && key.value === name) : undefined;
      if (!isScalar(pair?.key)) break;
      offset = pair.key.range?.[0] ?? offset;
      node = pair.value;
    }
    return lineAt(offset);
  };
  return { value, lineOf };
}

/** Converts the library's various exceptions about aliases and deep nesting. */
function withinStack<Result>(read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    if (error instanceof RangeError) throw new SequencesFileError("it is nested too deeply");
    throw new SequencesFileError(`it is not valid YAML: ${(error as Error).message}`);
  }
}

function sentenceOf({ code, message }: YAMLError): string {
  switch (code) {
    case "DUPLICATE_KEY":
      return "this name stands here for the second time";
    case "TAB_AS_INDENT":
      return "lines must be indented by spaces, not by tabs";
    case "MULTIPLE_DOCS":
      return "the file must hold one document: nothing may follow a line ---";
    default:
      return `it is not valid YAML (${message}); ${IN_QUOTES}`;
  }
}
