import { useRef, useState } from "preact/hooks";
import { errorCode, unless } from "../../../api-calls/errors.js";
import type { Definition, Status } from "../../../api-calls/responses.js";
import { useShared } from "../../state.js";
import { type Attempt, isOutcomeUnknown } from "../../writes/write-state.js";
import { type Fields, toSettings } from "./form-fields.js";

/**
 * Saves the sequence form. Creating a sequence can take two writes, and the first has no key. So after a
 * failure, `reload` reads how far it got, and the next `save` only does the rest.
 * @param definition undefined to create a sequence
 * @param onChanged called if `reload` finds that an existing sequence was changed while the form was open
 */
export function useSaving(
  definition: Definition | undefined,
  onChanged: (before: Definition, now: Definition) => void,
) {
  const { connection } = useShared();
  /** The version that the next write replaces. */
  const saved = useRef(definition);
  /** The prefix that the form edits, or that it may have created. It must never overwrite another sequence. */
  const ownPrefix = useRef(definition?.prefix);
  /** The first number of a reset whose outcome is unknown. */
  const sentStart = useRef<number>(undefined);
  /** The state of a sequence that was created although saving failed. */
  const [created, setCreated] = useState<Status>();
  const read = (prefix: string) => unless(["NOT_FOUND"], connection.call("getDefinition", { prefix }));

  const requireAbsent = async (prefix: string): Promise<void> => {
    // A tenant's unused copy isn't found either, so its settings can be saved.
    if ((await read(prefix)) === undefined) return;
    throw new Error(`${prefix} already exists. Choose another prefix, or change its settings on its page.`);
  };

  const define = async (request: ReturnType<typeof toSettings>): Promise<void> => {
    const { prefix } = request;
    const version = saved.current?.prefix === prefix ? saved.current.version : 0;
    const isInForce = async () => {
      const { sequences } = await connection.call("planSequences", { sequences: [request], preview: true });
      return sequences[0]?.outcome === "unchanged";
    };
    if (definition === undefined && version > 0 && (await isInForce())) return;
    const isNew = version === 0;
    if (isNew) await requireAbsent(prefix);
    const headers = conditionFor(version);
    try {
      saved.current = await connection.call("setDefinition", request, { headers });
    } catch (failure) {
      if (isNew && isOutcomeUnknown(failure)) ownPrefix.current = prefix;
      // If the browser has resent the request by itself, it conflicts with the sequence that it created.
      const isOwn = isNew && errorCode(failure) === "PRECONDITION_FAILED" && (await isInForce());
      if (!isOwn) throw failure;
      saved.current = await read(prefix);
    }
    ownPrefix.current = prefix;
  };

  /** With `startsOnce`, the sequence is saved with `start` 1, and only its current counter is set to the first number. */
  const save = async (fields: Fields, startsOnce: boolean, attempt: Attempt): Promise<void> => {
    const { prefix, start, ...settings } = toSettings(fields);
    await define({ ...settings, prefix, start: startsOnce ? 1 : start });
    const hasStarted =
      sentStart.current === start && created?.prefix === prefix && created.current_counter >= start - 1;
    if (!startsOnce || hasStarted) return;
    const reset = { prefix, new_value: start - 1, reason: `the sequence started at ${start}` };
    await connection.call("resetCounter", { ...reset, reset_key: attempt.key }).catch((cause: Error) => {
      if (isOutcomeUnknown(cause)) sentStart.current = start;
      throw new Error(`${prefix} was created, but may still start at 1: ${cause.message}`, { cause });
    });
  };

  const reload = async (): Promise<void> => {
    const now = ownPrefix.current === undefined ? undefined : await read(ownPrefix.current);
    if (now === undefined) return;
    if (definition === undefined) setCreated(await connection.call("getStatus", { prefix: now.prefix }));
    else onChanged(saved.current ?? definition, now);
    saved.current = now;
  };
  return { save, reload, created };
}

function conditionFor(version: number): Readonly<Record<string, string>> {
  return version > 0 ? { "if-match": `"${version}"` } : { "if-none-match": "*" };
}
