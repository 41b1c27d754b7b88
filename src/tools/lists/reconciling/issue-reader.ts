import type { Definition } from "../../../sequence/public/definitions.js";
import { type NumberPlace, placeReader } from "../../../sequence/public/formats.js";
import { rendererAt } from "../match-numbers.js";
import type { Issue } from "./findings.js";

/** Reads and writes issued numbers in whichever of the sequence's formats they have. */
export class IssueReader {
  readonly #readers: readonly (readonly [Definition, ReturnType<typeof placeReader>])[];

  constructor(formats: readonly Definition[]) {
    this.#readers = formats.map((format) => [format, placeReader(format)]);
  }

  /**
   * Finds an issued number's series by parsing it, as is done for the list's rows, so that both agree. The series in
   * its audit record may differ if the reset rule or the scope has changed since.
   */
  readSeries(fullNumber: string): NumberPlace | undefined {
    for (const [{ maximum }, read] of this.#readers) {
      const found = read(fullNumber);
      if (found !== undefined && found.counter <= maximum) return found.place;
    }
    return undefined;
  }

  createRenderer({ firstFullNumber, lastFullNumber, ranges }: Issue): (counter: number) => string {
    if (firstFullNumber === lastFullNumber) return () => firstFullNumber;
    const first = ranges[0]?.first;
    for (const [format, read] of this.#readers) {
      const found = read(firstFullNumber);
      if (found === undefined || found.counter !== first || read(lastFullNumber) === undefined) continue;
      return rendererAt(format, found.place);
    }
    throw new Error(`no version of the sequence's format produces both ${firstFullNumber} and ${lastFullNumber}`);
  }
}

/** Derives the step from the ranges, since the sequence's step may have changed. */
export function deriveStep({ ranges, count }: Issue): number {
  const distance = ranges.reduce((sum, { first, last }) => sum + last - first, 0);
  return distance === 0 ? 1 : distance / (count - ranges.length);
}
