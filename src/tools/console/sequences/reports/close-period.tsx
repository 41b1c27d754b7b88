import { useState } from "preact/hooks";
import { DialogButton } from "../../components/dialog-button.js";
import { ChoiceField, Field, NameField, ReasonField } from "../../components/field.js";
import { useShared } from "../../state.js";
import { PeriodUnconfirmed } from "../issued/unconfirmed.js";
import { type ClosingFields, closePeriod, periodName, type Report, whyNotClose } from "./report.js";

const MODES = [
  ["soft", "Close"],
  ["hard", "Close permanently"],
] as const;

const EFFECTS = {
  soft: "Afterwards only administrators can add numbers to the period. Its numbers can still be voided, and operators can reopen it.",
  hard: "Afterwards no number can be added to the period, voided or redated. You cannot undo this.",
};

/**
 * Holds the user's choice between a soft close, which can be reopened, and a hard (permanent) one.
 * @param isOpen false if the period is already soft-closed, which leaves only the hard close
 */
export function useClosingMode(isOpen: boolean) {
  const [chosen, choose] = useState("soft");
  return { isOpen, isHard: !isOpen || chosen === "hard", choose };
}

interface FormProps {
  readonly mode: ReturnType<typeof useClosingMode>;
  readonly warnings: readonly string[];
}

/** The fields of a dialog that closes a period of one or more sequences. */
export function ClosingForm({ mode: { isOpen, isHard, choose }, warnings }: FormProps) {
  const chosen = isHard ? "hard" : "soft";
  return (
    <>
      <div class="field">
        <ChoiceField
          label="Mode"
          name="mode"
          choices={isOpen ? MODES : MODES.slice(1)}
          chosen={chosen}
          onChoice={choose}
        />
        <p class="hint">{EFFECTS[chosen]}</p>
      </div>
      {warnings.map((warning) => (
        <p key={warning} class="failure">
          {warning}
        </p>
      ))}
      <Field label="Reason" name="reason" required maxLength={200} defaultValue="period-end closing" />
      <NameField />
    </>
  );
}

interface CloseProps {
  readonly prefix: string;
  readonly period: string;
  /** The period's report. Undefined if it couldn't be loaded, in which case the user can still close the period. */
  readonly report: Report | undefined;
  readonly readNow: () => Promise<Report>;
  readonly onClosed: () => void;
}

const UNCHECKED = "The report failed, so the period couldn't be checked for unconfirmed numbers.";

/** The buttons that close and reopen a period. */
export function ClosePeriod({ prefix, period, report, readNow, onClosed }: CloseProps) {
  const { connection, may, showToast } = useShared();
  const state = report?.figures.mode ?? "open";
  const mode = useClosingMode(state === "open");
  const name = periodName(period);
  const close = async (fields: ClosingFields): Promise<void> => {
    const obstacle = report && whyNotClose(report, await readNow(), fields);
    if (obstacle) throw new Error(`${name} wasn't closed, because ${obstacle}. Check it before you close it.`);
    await closePeriod(connection, prefix, period, fields);
    showToast(`${name} is closed. Print the report, and save it for the auditor.`);
    onClosed();
  };
  const reopen = async (fields: ClosingFields): Promise<void> => {
    showToast((await closePeriod(connection, prefix, period, { ...fields, mode: "open" })).message);
    onClosed();
  };
  const mayClose = may("operator", "allSites");
  return (
    <>
      <DialogButton
        // If the period is closed elsewhere, an open dialog must not turn into the one that closes it permanently.
        key={state}
        label={mode.isOpen ? `Close ${name}` : "Close permanently"}
        class={mode.isOpen && report?.work.length === 0 ? "primary" : ""}
        title={`Close ${name} of ${prefix}`}
        action="Close period"
        if={mayClose && state !== "hard"}
        isDangerous={mode.isHard}
        intro={report && <PeriodUnconfirmed report={report} />}
        save={close}
      >
        <ClosingForm mode={mode} warnings={report?.warnings(mode.isHard) ?? [UNCHECKED]} />
      </DialogButton>
      <DialogButton
        label="Reopen"
        title={`Reopen ${name} of ${prefix}`}
        action="Reopen"
        if={mayClose && report?.canReopen !== false}
        save={reopen}
      >
        <p>Numbers can be drawn for its days again, except for days that are closed permanently.</p>
        <ReasonField example="a late invoice" />
        <NameField />
      </DialogButton>
    </>
  );
}
