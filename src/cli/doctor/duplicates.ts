import { get } from "../../admin/audit-reader.js";
import type { Finding } from "../../admin/doctor/diagnose.js";
import { type ConnectionOptions, connect, isUnknownCall } from "../base/connection.js";

/** Reports the sequences in which two documents have the same number. */
export async function numbersIssuedTwice(options: ConnectionOptions): Promise<readonly Finding[]> {
  const query = { issued_twice: true, limit: 100 };
  try {
    const page = await get<"validateNumbers">(connect(options), "/validate", query);
    return page.series.map((series) => ({
      about: `sequence ${series.prefix}`,
      problem: series.problems.join("; "),
      remedy: "folio find NUMBER names both documents: give one of them another number, and inform its recipient",
    }));
  } catch (error) {
    if (isUnknownCall(error)) return [];
    const problem = `couldn't check for numbers issued twice: ${(error as Error).message}`;
    return [
      {
        about: "the cluster",
        problem,
        remedy: "run folio validate --issued-twice with a key that reads all sequences",
      },
    ];
  }
}
