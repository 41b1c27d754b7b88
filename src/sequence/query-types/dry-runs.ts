import type { ResetCounters } from "../bounds/bounds.js";
import type { Configure, Configured } from "../commands/configure.js";
import type { CorrectDate, DateCorrected } from "../commands/correct-date.js";
import type { Import, Imported } from "../commands/import.js";
import type { Definition } from "../definition/definition.js";
import type { SharedNumber } from "../definition/overlap-index.js";
import type { PortalWarnings } from "../format/portals.js";
import type { Absent, Kind } from "../query-kind.js";
import type { Refused } from "../refusal.js";
import type { DatedCounter, Floor } from "../state/ledger.js";
import { IDENTITY_SETTINGS } from "../state/series-identity.js";
import type { FoundNumber } from "./numbers.js";

/** What a command would do, without proposing it. */
export interface DryRunQueries {
  /** A dry run of these commands, with their outcomes in the same order. */
  dryRun: Kind<{ commands: readonly Configure[] }, { outcomes: readonly ConfigureDryRun[] }>;

  /** A dry run of an import. All commands are for the sequence `prefix`. */
  importDryRun: Kind<
    { prefix: string; commands: readonly Import[] },
    { results: readonly (Imported | Refused)[] },
    Absent
  >;

  /** Finds an import's first number whose counter was already issued, or listed earlier, with a different text. */
  otherText: Kind<{ prefix: string; commands: readonly Import[] }, { found: OtherText | undefined }, Absent>;

  /** A dry run of a date correction, and what would look wrong after it. */
  correction: Kind<
    { prefix: string; command: CorrectDate },
    {
      result: DateCorrected | Refused;
      /** The text that the number would have had on the new date, if that is another. */
      textOnDate: string | undefined;
      /** In a chronological sequence: the previous or next number, if the new date would be out of order with it. */
      passed: readonly FoundNumber[];
    },
    Absent
  >;

  /** What a tax portal would reject or merge if these definitions were in force. */
  portalWarnings: Kind<
    { definitions: readonly Definition[] },
    {
      /** One per definition. */
      warnings: readonly PortalWarnings[];
    }
  >;

  /**
   * Whether another sequence could produce the same numbers. Each definition is compared with those in force and those
   * before it in the list.
   */
  sharedNumbers: Kind<
    {
      definitions: readonly Definition[];
      /** Only compare them with the sequences that aren't in the list. */
      isOutsideOnly?: true;
    },
    {
      /** One per definition; undefined if it has no overlap or its format is unchanged. */
      shared: readonly (SharedNumber | undefined)[];
      /** How many formats had been defined before the check. */
      formatChanges: number;
    }
  >;
}

/** The settings that can change which counter comes next. */
export const MOVING_SETTINGS = [
  ...IDENTITY_SETTINGS,
  "template",
  "separator",
  "start",
  "step",
  "maximum",
  "ranges",
  "gapPolicy",
  "timeZone",
] as const;

/** A next number that a change replaces with another counter. */
export interface MovedNumber {
  readonly from: string;
  /** Absent if no number is left. `refusal` is then the error of a draw. */
  readonly to?: string;
  readonly refusal?: string | undefined;
}

export interface ConfigureDryRun {
  readonly prefix: string;
  /** undefined if the sequence doesn't exist yet. */
  readonly before: Definition | undefined;
  readonly result: Configured | Refused;
  /** The first numbers that would be drawn afterwards; empty after a rejection. */
  readonly nextNumbers: readonly string[];
  /** Present if the change would move today's next number. */
  readonly moved?: MovedNumber;
  /** Present if the change would set a new floor. */
  readonly floor?: Floor;
  /** For the real command, if it names the reset rule, the scope or the fiscal year. */
  readonly resetCounters?: ResetCounters;
  /** The highest counter that a reset set under other settings. The new series continue from it. */
  readonly reset?: DatedCounter;
  /**
   * Replaces `reset` if a restore may have lost some of the sequence's numbers. The new series then continue above all
   * counters (bounds/carry-over.ts).
   */
  readonly carriesHighest?: true;
}

/** Two texts for one slot. */
export interface OtherText {
  /** The index of the command that lists the number. */
  readonly command: number;
  readonly listed: string;
  readonly other: string;
  /** Why the two full numbers differ although they have the same counter. */
  readonly differsIn: "date" | "scope" | "format";
}
