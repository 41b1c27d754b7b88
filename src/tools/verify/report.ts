import { propertiesOf } from "../../lib/properties.js";
import { differences, FigureCheck, type SavedReport, type ZoneLookup } from "../../sequence/public/proofs.js";
import { hasValidSeal, type SignedCheckpoint } from "./checkpoint.js";

export type { SavedReport, ZoneLookup };

/** Tells a period's report from a plain list of checkpoints. */
export function isReport(body: unknown): body is SavedReport {
  return ["total", "series", "gaps", "period", "seal"].some((field) => field in propertiesOf(body));
}

/** Checks a report against its signed checkpoint, and its figures against the records. */
export class ReportCheck extends FigureCheck {
  readonly #faults: string[] = [];

  /** @param checkpoint undefined if it is missing or was rejected, which the caller reports */
  constructor(report: SavedReport, checkpoint: SignedCheckpoint | undefined, zone: ZoneLookup) {
    super(report, zone);
    if (checkpoint !== undefined) {
      const { prefix, record, time } = checkpoint;
      this.#faults.push(...differences({ prefix, record, time }, report, "", "its checkpoint says"));
      if (this.isSealed && !hasValidSeal(report, checkpoint))
        this.#faults.push("the report was edited: its signature doesn't match");
    }
  }

  override end(hasRecords = true): readonly string[] {
    return [...this.#faults, ...super.end(hasRecords)];
  }
}
