import { useRef, useState } from "preact/hooks";
import type { Definition, Request } from "../../../api-calls/responses.js";
import { readToday } from "../../../api-calls/today.js";
import { CallFailure, type Connection } from "../../api/connection.js";
import { DialogButton } from "../../components/dialog-button.js";
import { Failure } from "../../components/feedback.js";
import { Field, NameField, ReasonField } from "../../components/field.js";
import { capitalised, count, fieldLabel } from "../../format.js";
import { loadLists } from "../../import/load-lists.js";
import { useDebounced, useLoaded, useShared } from "../../state.js";
import type { Attempt } from "../../writes/write-state.js";
import { refusalOf } from "../refusal.js";
import { Risk, TwoReadings, UNCONFIRMED_READING } from "../risk.js";

/** The props of each task on a sequence's page. */
export interface TaskProps {
  readonly definition: Definition;
}

/** Resets a counter so that it continues with the given number. */
export function NextNumber({ definition }: TaskProps) {
  const { connection, may, showToast } = useShared();
  const { prefix, scope } = definition;
  const [next, setNext] = useState("");
  const [scopeValue, setScopeValue] = useState("");
  const [round, setRound] = useState(0);
  /** The number and series that the node only accepts with force. It alone knows which numbers could repeat. */
  const [refused, setRefused] = useState<string>();
  const target = `${next} ${scopeValue}`;
  // A new preview reads the counter again, and only then offers force, unticked.
  const reload = () => setRound((before) => before + 1);
  const sent = useRef<PlannedReset>(undefined);
  const set = async (fields: Readonly<Record<string, string>>, attempt: Attempt): Promise<void> => {
    // A retry skips the checks, because its first attempt may have moved the counter.
    if (!attempt.isRetry || sent.current === undefined) sent.current = await planReset(connection, definition, fields);
    const { request, number, isBack, explain } = sent.current;
    await connection.call("resetCounter", { ...request, reset_key: attempt.key }).catch((failure: unknown) => {
      if (!(failure instanceof CallFailure) || failure.field !== "new_value") throw failure;
      if (isBack && failure.code === "CONFLICT") setRefused(target);
      throw new Error(explain(failure));
    });
    showToast(`The next number of ${[prefix, fields[scope]].filter(Boolean).join(" ")} is ${number}`);
  };
  return (
    <DialogButton
      label="Set the next number"
      class="risky"
      title={`Next number of ${prefix}`}
      action="Set number"
      if={scope === "site" ? may("operator") : may("operator", "allSites")}
      isDangerous
      isRepeatable
      save={set}
      reload={reload}
    >
      <div class="columns">
        <Field
          label="Next number"
          name="next"
          required
          placeholder="4711"
          onInput={(event) => setNext(event.currentTarget.value.trim())}
        />
        {scope !== "global" && (
          <Field
            label={capitalised(fieldLabel(scope))}
            name={scope}
            required
            onInput={(event) => setScopeValue(event.currentTarget.value.trim())}
          />
        )}
      </div>
      <Preview
        key={round}
        definition={definition}
        next={next}
        scopeValue={scopeValue}
        needsForce={refused === target}
      />
      <ReasonField example="the old system ended at 4710" />
      <NameField />
    </DialogButton>
  );
}

interface PlannedReset {
  readonly request: Request<"resetCounter">;
  /** The next full number afterwards. */
  readonly number: string;
  readonly isBack: boolean;
  /** Rewrites the node's rejection of the value, which speaks of the last used number instead of the next one. */
  readonly explain: (failure: CallFailure) => string;
}

/** Checks the form. `back`, `repeat`, `wider` and `digits` are the checkboxes in Preview. */
async function planReset(
  connection: Connection,
  definition: Definition,
  { next = "", back, repeat, wider, digits, reason = "", ...fields }: Readonly<Record<string, string>>,
): Promise<PlannedReset> {
  const { prefix, scope, step } = definition;
  const lists = await loadLists();
  // The reset may create a tenant's copy of the sequence. This throws if that tenant's id looks mistyped.
  await lists.checkNewSequence(connection, definition);
  // Check here too, because the user may submit before the preview has loaded.
  const status = await connection.call("getStatus", statusRequest(definition, fields[scope] ?? ""));
  const { day } = await readToday(connection, definition);
  const series = { ...fields, config: definition };
  const typed = lists.counterReader(series, day)(next);
  if ("problem" in typed) throw new Error(`The next number ${typed.problem}.`);
  if (typed.warning && digits !== "on") throw new Error(UNCONFIRMED_READING);
  // A reset takes the last used value, which is one step before the next number.
  const request = { ...fields, prefix, reason, new_value: typed.counter - step, force: repeat === "on" };
  if (wider !== "on" && lists.widthWarning(definition, request.new_value, status.current_counter))
    throw new Error("Nothing was changed. Correct the number, or confirm that it should be longer.");
  const outOfRange = `“Next number” must be at least ${step}${definition.maximum < Number.MAX_SAFE_INTEGER ? `, and at most ${definition.maximum}` : ""}.`;
  if (request.new_value < 0) throw new Error(outOfRange);
  const isBack = request.new_value < status.current_counter;
  if (isBack && back !== "on" && repeat !== "on")
    throw new Error("Nothing was changed. Correct the number, or confirm that it should go back.");
  const write = lists.numberWriter(series, day);
  const explain = ({ code, message }: CallFailure): string =>
    code === "VALIDATION_ERROR"
      ? outOfRange
      : message
          .replace(
            /(.*): a reset to \d+ could repeat .*/,
            "Nothing was changed, because $1. Enter a higher number, or tick “Force it”.",
          )
          .replace(/\bnumbers up to (\d+)/, (_, last) => `numbers up to ${write(Number(last))}`)
          .replace(/reset it to (\d+)/, (_, last) => `enter ${Number(last) + step}`);
  return {
    request: { ...request, period: typed.slot?.period || undefined },
    number: write(typed.counter),
    isBack,
    explain,
  };
}

/** Version 0 is a tenant's copy that doesn't exist yet. `or_shared` gets the status that it would start with. */
function statusRequest({ prefix, scope, version }: Definition, scopeValue: string) {
  const where: Readonly<Record<string, string>> = scope === "global" ? {} : { [scope]: scopeValue };
  return { ...where, prefix, or_shared: version === 0 || undefined };
}

interface PreviewProps {
  readonly definition: Definition;
  readonly next: string;
  readonly scopeValue: string;
  readonly needsForce: boolean;
}

/** Shows the effect of the reset before it is made. */
function Preview({ definition, next, scopeValue, needsForce }: PreviewProps) {
  const { connection } = useShared();
  const { prefix, scope, step } = definition;
  const where = useDebounced<Readonly<Record<string, string>>>(scope === "global" ? {} : { [scope]: scopeValue });
  const { value, error } = useLoaded(
    async (signal) => {
      if (where[scope] === "") return undefined;
      const [status, { day }, lists] = await Promise.all([
        connection.call("getStatus", statusRequest(definition, where[scope] ?? ""), { signal }),
        readToday(connection.until(signal), definition),
        loadLists(),
      ]);
      // This throws for a tenant id that looks mistyped. Ignore that in the preview: submitting the form reports it.
      const warnings = await lists.checkNewSequence(connection, definition).catch(() => []);
      const series = { config: definition, ...where };
      return {
        status,
        warnings,
        lists,
        write: lists.numberWriter(series, day),
        read: lists.counterReader(series, day),
      };
    },
    `${prefix} ${JSON.stringify(where)}`,
  );
  if (value === undefined) return <Failure error={error} />;
  const { status, warnings, lists, write, read } = value;
  const typed = read(next);
  // A number that is only partly typed has no preview. Submitting it says what is wrong.
  const wanted = "problem" in typed ? Number.NaN : typed.counter;
  const now = status.current_counter + step;
  const tooWide = Number.isSafeInteger(wanted) && lists.widthWarning(definition, wanted - step, status.current_counter);
  return (
    <>
      {warnings.length > 0 && <p class="failure">{warnings.join(" ")}</p>}
      <output class="preview" aria-live="polite">
        <span>
          Now: <b>{status.next_full_number ?? (refusalOf(status) === undefined ? write(now) : "none")}</b>
        </span>
        {Number.isSafeInteger(wanted) && (
          <span>
            After: <b>{write(wanted)}</b>
          </span>
        )}
      </output>
      {"warning" in typed && <TwoReadings warning={typed.warning} />}
      {wanted > now && (
        <p>
          {count((wanted - now) / step)} numbers from {write(now)} to {write(wanted - step)} are skipped. They are
          recorded as gaps with your reason{definition.ranges?.length > 0 && ", except those that were never granted"}.
        </p>
      )}
      {tooWide && (
        <Risk key={next} name="wider" warning={tooWide}>
          Continue with the longer number {write(wanted)}
        </Risk>
      )}
      {wanted >= step && wanted < now && (
        <GoingBack
          numbers={`${write(wanted)} to ${write(now - step)}`}
          forceWarning={needsForce && lists.FORCED_RESET_WARNING}
        />
      )}
    </>
  );
}

/** Asks before the counter goes back. The keys untick a box when its numbers change. */
function GoingBack({ numbers, forceWarning }: { readonly numbers: string; readonly forceWarning: string | false }) {
  return forceWarning ? (
    <Risk key={`force ${numbers}`} name="repeat" warning={forceWarning}>
      Force it: issue numbers from {numbers} again, even if they were already drawn
    </Risk>
  ) : (
    <Risk
      key={numbers}
      name="back"
      warning="If another system has used any of these numbers, two documents will get the same one."
    >
      Go back: issue the numbers from {numbers}
    </Risk>
  );
}
