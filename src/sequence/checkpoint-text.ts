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
