import { useState } from "preact/hooks";
import type { Api } from "../../../api-calls/calls.js";
import { closingOf } from "../../../api-calls/closings.js";
import { unless } from "../../../api-calls/errors.js";
import type { Drawn, Request } from "../../../api-calls/responses.js";
import { readToday } from "../../../api-calls/today.js";
import { useShared } from "../../state.js";
import { useWrite } from "../../writes/use-write.js";

type DrawRequest = Request<"drawNumber">;

/** Draws a number for a form. `onDrawn` runs once the draw has succeeded, which may take a second click. */
export function useDrawing(onDrawn: (drawn: Drawn) => void) {
  const { connection } = useShared();
  const write = useWrite({ isRepeatable: true });
  const { warnOnce, isWarned } = useClosedDayWarning();
  const draw = (request: DrawRequest) =>
    write.run(async ({ key, isRetry }) => {
      if (!isRetry) await warnOnce(request);
      const drawn = await connection.call("drawNumber", request, { idempotencyKey: key });
      // Without a document, a replay can only be of this form's own draw, so the number is still new to the user.
      onDrawn(request.document_ref === undefined ? { ...drawn, replayed: false } : drawn);
    });
  return { draw, write, isWarned };
}

/** `warnOnce` throws a warning if the request's day is soft-closed, unless the user has just seen that warning. */
export function useClosedDayWarning() {
  const { connection, may } = useShared();
  const [warned, setWarned] = useState<string>();
  const warnOnce = async (request: DrawRequest): Promise<void> => {
    // Only administrators can draw in a closed period, so only they need a warning. The node rejects everyone else.
    const warning = may("administrator") ? await closedDayWarning(connection, request) : undefined;
    const isNew = warning !== undefined && warning !== warned;
    setWarned(isNew ? warning : undefined);
    if (isNew) throw new Error(warning);
  };
  return { warnOnce, isWarned: warned !== undefined };
}

async function closedDayWarning(api: Api, { prefix, document_date: date }: DrawRequest): Promise<string | undefined> {
  const { closings = [] } = (await unless(["NOT_FOUND"], api.call("listClosings", { prefix }))) ?? {};
  if (closings.length === 0) return undefined;
  const day = date ?? (await readToday(api, prefix)).day;
  if (closingOf(closings, [day])?.mode !== "soft") return undefined;
  return `${day} is in a closed period. A new number changes its report, where it is listed as added after the close.`;
}
