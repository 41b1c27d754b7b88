import { isMap, isScalar, LineCounter, type ParsedNode, parseDocument, type ScalarTag, type YAMLError } from "yaml";
import { SequencesFileFault } from "./sequences-file-error.js";

/** What was read, with the way back to its lines. */
export interface YamlText {
  /**
   * Maps, lists and texts: nothing is taken for a number, a date or a flag, so a prefix 007 and a description 2026 stay what
   * they are. A `null` that is written out is null, as in JSON; where nothing was written, undefined.
   */
  readonly value: unknown;
  /** Of the innermost of these nested names that stands where it is looked for; what came by an alias does not. */
  lineOf(...names: readonly string[]): number;
}

/** References may be followed that often: more would be a way to make a small file huge. */
const ALIASES_MAX = 1000;

const ABSENT: ScalarTag = {
  tag: "tag:yaml.org,2002:null",
  default: true,
  test: /^(?:null)?$/,
  resolve: (text) => (text === "" ? undefined : null),
};

const IN_QUOTES = "a text with any of { } [ ] % : # & * ! in it goes in quotes";

/** YAML, and so JSON. @throws SequencesFileFault */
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
  if (error !== undefined) throw new SequencesFileFault(sentenceOf(error), lineAt(error.pos[0]));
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

/** The library tells by exceptions of all kinds what is wrong with references, and what is nested too deeply. */
function withinStack<Result>(read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    if (error instanceof RangeError) throw new SequencesFileFault("it is nested too deeply");
    throw new SequencesFileFault(`it is not valid YAML: ${(error as Error).message}`);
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
