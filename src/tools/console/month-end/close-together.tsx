import { useRef, useState } from "preact/hooks";
import { Opener } from "../components/dialog-button.js";
import { FormDialog } from "../components/form-dialog.js";
import { pluralize } from "../format.js";
import { ClosingForm, useClosingMode } from "../sequences/reports/close-period.js";
import { type ClosingFields, periodName } from "../sequences/reports/report.js";
import { useShared } from "../state.js";
import { closeAll, type Row } from "./months.js";

const NAMES_MAX = 10;

interface CloseProps {
  readonly rows: readonly Row[];
  readonly period: string;
  /** Gets a line for each sequence that wasn't closed. */
  readonly onDone: (failures: readonly string[]) => void;
}

/**
 * The button that closes the period for all sequences that are ready. If none is ready, it offers to make the existing
 * soft closes permanent instead.
 */
export function CloseTogether({ rows, period, onDone }: CloseProps) {
  const { may } = useShared();
  // A row's stage is "ready" if its period is open and needs no more work, and "soft" if it is soft-closed.
  const isOpen = rows.some(({ stage }) => stage === "ready");
  const chosen = rows.filter(({ stage }) => stage === (isOpen ? "ready" : "soft"));
  const label = isOpen
    ? `Close ${pluralize(chosen.length, "ready sequence")}`
    : `Close ${pluralize(chosen.length, "sequence")} permanently`;
  return (
    <Opener label={label} class={isOpen ? "primary" : ""} if={may("operator", "allSites") && chosen.length > 0}>
      {(close) => <CloseDialog rows={chosen} period={period} onDone={onDone} onClose={close} />}
    </Opener>
  );
}

function CloseDialog({ rows, period, onDone, onClose }: CloseProps & { readonly onClose: () => void }) {
  const { connection, showToast } = useShared();
  // The page may be read again meanwhile, which must not change what an open dialog closes, or how.
  const [chosen] = useState(rows);
  const isOpen = chosen.some(({ stage }) => stage === "ready");
  const prefixes = chosen.map(({ prefix }) => prefix);
  const mode = useClosingMode(isOpen);
  const [progress, setProgress] = useState<string>();
  /** Set once anything may have been closed, so that the rows are reloaded however the dialog ends. */
  const failures = useRef<readonly string[]>(undefined);
  const save = async (fields: ClosingFields): Promise<void> => {
    failures.current = [];
    const onProgress = (done: number, total: number) => setProgress(`${done} of ${total} done`);
    failures.current = await closeAll(connection, chosen, period, fields, onProgress);
    const closed = prefixes.length - failures.current.length;
    if (closed > 0) showToast(`${periodName(period)} is closed for ${pluralize(closed, "sequence")}.`);
  };
  return (
    <FormDialog
      title={`Close ${periodName(period)} for ${pluralize(chosen.length, "sequence")}`}
      action={mode.isHard ? "Close permanently" : "Close period"}
      isDangerous={mode.isHard}
      save={save}
      progress={progress}
      onClose={() => (failures.current === undefined ? onClose() : onDone(failures.current))}
    >
      <p>{prefixes.join(", ")}</p>
      <ClosingForm mode={mode} warnings={groupedWarnings(chosen, mode.isHard)} />
    </FormDialog>
  );
}

function abridged(prefixes: readonly string[]): string {
  const more = prefixes.length - NAMES_MAX;
  return `${prefixes.slice(0, NAMES_MAX).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}

/** Merges the rows' warnings. Each appears once, prefixed with the affected sequences unless it applies to all. */
function groupedWarnings(rows: readonly Row[], isHard: boolean): readonly string[] {
  const groups = new Map<string, readonly string[]>();
  for (const { prefix, review } of rows) {
    for (const warning of review?.warnings(isHard) ?? []) groups.set(warning, [...(groups.get(warning) ?? []), prefix]);
  }
  return [...groups].map(([warning, who]) => (who.length === rows.length ? warning : `${abridged(who)}: ${warning}`));
}
