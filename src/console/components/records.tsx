import { recordText, type TrailRecord } from "../api/audit-record.js";
import { instant } from "../format.js";

/** What the journal tells, a line each. */
export function Records({ records }: { readonly records: readonly TrailRecord[] }) {
  return (
    <ol class="log">
      {records.map((record) => (
        <li key={record.message_id}>
          <time>{instant(record.time)}</time> {recordText(record)}
        </li>
      ))}
    </ol>
  );
}
