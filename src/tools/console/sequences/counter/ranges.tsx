import { useState } from "preact/hooks";
import { addedGapsWarning, addRange, type Range, removeRange } from "../../../api-calls/ranges.js";
import type { Definition } from "../../../api-calls/responses.js";
import { DialogButton } from "../../components/dialog-button.js";
import { Field } from "../../components/field.js";
import { type Column, Table } from "../../components/table.js";
import { loadLists } from "../../import/load-lists.js";
import { useShared } from "../../state.js";
import { useTwoReadings } from "../risk.js";

interface RangesProps {
  readonly definition: Definition;
  /** The counter's current value, once the status has loaded. */
  readonly counter: number | undefined;
}

/** Lists the granted ranges of a sequence that has some. */
export function Ranges({ definition, counter = -1 }: RangesProps) {
  const { connection, may, showToast } = useShared();
  const { prefix, ranges = [] } = definition;
  if (ranges.length === 0) return null;
  const remove = async ({ start, maximum }: Range): Promise<void> => {
    await removeRange(connection, prefix, start);
    showToast(`The range ${start} to ${maximum} was removed`);
  };
  const isInUse = ({ start, maximum }: Range) => start <= counter && counter < maximum;
  const removal = (range: Range) => (
    <DialogButton
      label="Remove"
      name={`Remove the range from ${range.start}`}
      title={`Remove ${range.start} to ${range.maximum}`}
      action="Remove the range"
      if={may("operator", "allSites") && ranges.length > 1 && !isInUse(range)}
      isDangerous
      save={() => remove(range)}
    >
      <p>Its numbers can no longer be drawn or imported. Those that were issued stay valid.</p>
    </DialogButton>
  );
  const columns: readonly Column<Range>[] = [
    { title: "Numbers", cell: ({ start, maximum }) => `${start} to ${maximum}` },
    { title: "Valid from", cell: (range) => range.valid_from || "any day" },
    { title: "Valid until", cell: (range) => range.valid_until || "any day" },
    { title: "Counter", cell: (range) => (isInUse(range) ? "in this range" : counter < range.start ? "" : "passed") },
    { title: "Action", cell: removal },
  ];
  return (
    <section class="card">
      <h2>Granted ranges</h2>
      <Table label="Granted ranges" rows={ranges} columns={columns} keyOf={({ start }) => String(start)} />
    </section>
  );
}

/** Adds a range to a sequence that has one counter. */
export function AddRange({ definition }: Omit<RangesProps, "counter">) {
  const { connection, may, showToast } = useShared();
  const { prefix, reset_rule: resetRule, scope, step } = definition;
  /**
   * The warning about new gaps that the user has already seen. Submitting again adds the range anyway, unless the range
   * was edited and so causes a different warning.
   */
  const [warned, setWarned] = useState<string>();
  const readings = useTwoReadings();
  const add = async ({
    start,
    maximum,
    digits,
    valid_from = "",
    valid_until = "",
  }: Readonly<Record<string, string>>) => {
    const { value, warnings } = await (await loadLists()).resolveSettings(connection, prefix, definition, {
      start,
      maximum,
    });
    readings.confirm(warnings, digits);
    const range = { start: Number(value["start"]), maximum: Number(value["maximum"]), valid_from, valid_until };
    const gaps = await addedGapsWarning(connection, prefix, range);
    setWarned(gaps);
    if (gaps !== undefined && gaps !== warned) throw new Error(`Warning: ${gaps}.`);
    const { warning } = await addRange(connection, prefix, range);
    setWarned(undefined);
    const done = `The range ${start} to ${maximum} was added`;
    if (warning) showToast(`${done}. Warning: ${warning}`, "bad");
    else showToast(done);
  };
  return (
    <DialogButton
      label="Add a range"
      title={`Add a range to ${prefix}`}
      action={warned === undefined ? "Add the range" : "Add it anyway"}
      if={may("operator", "allSites") && resetRule === "never" && scope === "global" && step === 1}
      save={add}
    >
      <p>For numbers that an authority or a carrier has granted. Draws only use the listed ranges, lowest first.</p>
      <div class="columns">
        <Field label="First number" name="start" required />
        <Field label="Last number" name="maximum" required />
        <Field label="Valid from" name="valid_from" type="date" />
        <Field label="Valid until" name="valid_until" type="date" />
      </div>
      {readings.question}
    </DialogButton>
  );
}
