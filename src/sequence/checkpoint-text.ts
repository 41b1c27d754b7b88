/** The head of a sequence's chain. With it, an auditor can later detect any change up to that record. */
export interface Checkpoint {
  readonly clusterId: string;
  readonly prefix: string;
  /** The number of the newest record. */
  readonly record: number;
  /** That record's hash, in hexadecimal. */
  readonly link: string;
  /** When it was signed, RFC 3339. */
  readonly time: string;
}

/** The exact text that is signed. */
export function checkpointText({ clusterId, prefix, record, link, time }: Checkpoint): string {
  return JSON.stringify({ cluster_id: clusterId, prefix, record, link, time });
}

/** The text that is signed to seal a period's report: all its fields, sorted by name so that their order doesn't matter. */
export function sealText(report: object): string {
  return [...sealParts(report)].join("");
}

const ITEMS_PER_PART = 100;

/** Yields `sealText` in parts, so that a node can do other work in between. */
export function* sealParts(report: object): Generator<string> {
  yield "period report\n{";
  const fields = Object.entries(sortedByName(report)).filter(([, value]) => value !== undefined);
  for (const [index, [name, value]] of fields.entries()) {
    const label = `${index === 0 ? "" : ","}${JSON.stringify(name)}:`;
    if (!Array.isArray(value)) {
      yield label + sortedJson(value);
      continue;
    }
    yield `${label}[`;
    for (let first = 0; first < value.length; first += ITEMS_PER_PART) {
      yield (first === 0 ? "" : ",") + sortedJson(value.slice(first, first + ITEMS_PER_PART)).slice(1, -1);
    }
    yield "]";
  }
  yield "}";
}

function sortedJson(whole: unknown): string {
  return JSON.stringify(whole, (_name, value: unknown) =>
    typeof value === "object" && value !== null && !Array.isArray(value) ? sortedByName(value) : value,
  );
}

function sortedByName(fields: object): object {
  return Object.fromEntries(Object.entries(fields).sort(([one], [other]) => (one < other ? -1 : 1)));
}

export type ChainHead = Pick<Checkpoint, "prefix" | "record" | "link">;
