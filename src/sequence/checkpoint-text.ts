/** The head of a sequence's chain. With it, an auditor can later detect any change up to that record. */
export interface Checkpoint {
  readonly clusterId: string;
  readonly prefix: string;
  /** The newest one. */
  readonly record: number;
  /** In hexadecimal digits. */
  readonly link: string;
  /** When it was signed, RFC 3339. */
  readonly time: string;
}

/** What is signed, letter by letter. */
export function checkpointText({ clusterId, prefix, record, link, time }: Checkpoint): string {
  return JSON.stringify({ cluster_id: clusterId, prefix, record, link, time });
}
