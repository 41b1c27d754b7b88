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
  const sorted = (_name: string, value: unknown) =>
    typeof value === "object" && value !== null && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1)))
      : value;
  return `period report\n${JSON.stringify(report, sorted)}`;
}
