import type { Api } from "../../api-calls/calls.js";
import { errorCause, unless } from "../../api-calls/errors.js";
import { readTypos } from "../../doctor/typos.js";
import { type ConnectionOptions, connect } from "../base/connection.js";
import { isInteractive, requireYes } from "../base/prompt.js";

export const YES_OPTION = ["-y, --yes", "skip the confirmation prompt if this creates the sequence"] as const;

interface PrefixOptions extends ConnectionOptions {
  readonly yes?: true;
}

/** At a terminal, asks before a draw creates a sequence. @throws CommandFailure unless the answer is yes */
export async function confirmNewPrefix(prefix: string, options: PrefixOptions): Promise<void> {
  if (options.yes || !isInteractive()) return;
  const client = connect(options);
  if (await unless(["NOT_FOUND"], client.call("getStatus", { prefix }))) return;
  if (await isRejectedAsMissing(client, prefix)) return;
  const [typo] = await readTypos(client, prefix);
  const suggestion = typo === undefined ? "" : ` Did you mean ${typo.meant}?`;
  await requireYes(`Sequence ${prefix} does not exist.${suggestion}\nCreate ${prefix}?`, "nothing was drawn");
}

/** The causes of a preview's 404 which mean that a draw would create nothing. Its own error then says what to do. */
const MISSING_CAUSES: readonly unknown[] = ["noSequence", "tenantNotAdded", "tenantDeleted"];

function isRejectedAsMissing(client: Api, prefix: string): Promise<boolean> {
  return client.call("previewNumbers", { prefix }).then(
    () => false,
    (error: unknown) => MISSING_CAUSES.includes(errorCause(error)),
  );
}
