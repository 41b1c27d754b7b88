import { FolioError } from "../../../client/error.js";
import { escapeInvisible } from "../../../lib/escape-invisible.js";
import { isSameValue } from "../../../sequence/public/definitions.js";
import { ANY, withTenant } from "../../../sequence/public/names.js";
import { CommandFailure } from "../../api-calls/errors.js";
import { exitCodeOf } from "../../api-calls/exit-code.js";
import { property } from "../../api-calls/json.js";
import type { Definition, Planned } from "../../api-calls/responses.js";
import { abridge } from "../../lists/spreadsheet/rows.js";
import { listSequences } from "../base/many-sequences.js";
import { type ChangeOptions, makeChange } from "./changes.js";

/** The settings that only apply to a shared definition. */
const NOT_INHERITED = ["per_tenant", "tenant_required"];

export type Copies = Awaited<ReturnType<typeof readCopies>>;

/**
 * Reads the tenants' copies of a shared definition that is about to change. Change that definition last, so that a rerun
 * after a failure can still compare the copies with its old values.
 * @param changes what `settings` change in the shared definition
 */
export async function readCopies(
  shared: Definition,
  settings: object,
  changes: Planned["changes"],
  options: ChangeOptions,
) {
  const pattern = withTenant(ANY, shared.prefix);
  const inherited: Readonly<Record<string, unknown>> = Object.fromEntries(
    Object.entries(settings).filter(([name, value]) => value !== undefined && !NOT_INHERITED.includes(name)),
  );
  const names = Object.keys(inherited);
  // A copy follows the shared definition if it has the old value, or already the new one from an earlier run. Any other
  // value is the tenant's own choice, and that copy is left alone.
  const isDefault = (name: string, value: unknown) =>
    isSameValue(value, property(shared, name)) ||
    changes.some(({ setting, to }) => setting === name && isSameValue(to, value));
  const ownSettings = (copy: Definition) => names.filter((name) => !isDefault(name, property(copy, name)));
  const list = async () => (names.length === 0 ? [] : listSequences(pattern, options));
  const copies = await list();
  const known = new Set(copies.map((copy) => copy.prefix));
  // A tenant that is added while the command runs still copies the old values. So this runs both before and after the
  // shared definition is changed.
  const updateNew = async (outcome: string, remedy: string) => {
    const failures = new Map<string, FolioError>();
    const fail = (name: string, error: unknown) => {
      if (!(error instanceof FolioError)) throw error;
      process.stderr.write(`${escapeInvisible(`${name}: ${error.message}`)}\n`);
      failures.set(name, error);
    };
    for (const copy of (await list().catch((error) => fail(pattern, error))) ?? []) {
      const { prefix, version } = copy;
      if (known.has(prefix) || ownSettings(copy).length > 0) continue;
      known.add(prefix);
      await makeChange({ prefix, settings: inherited }, version, options).catch((error) => fail(prefix, error));
    }
    const [first] = failures.values();
    if (first === undefined) return;
    const failed = `new copies may still have the old values (${abridge([...failures.keys()])})`;
    throw new CommandFailure(exitCodeOf(first.code), `${shared.prefix} ${outcome} ${failed}: ${remedy}`);
  };
  return {
    copies,
    inherited,
    ownSettings,
    beforeSharedChange: () => updateNew("wasn't changed, because", "run this again"),
    // A rerun no longer knows the old values, so it would leave these copies alone.
    afterSharedChange: () => updateNew("was changed, but", "change each one with folio config set"),
  };
}

export function describeLeftAlone(copy: Definition, ownSettings: readonly string[]): string {
  return `left alone: its ${ownSettings.map((name) => `${name} is ${JSON.stringify(property(copy, name))}`).join(", ")}`;
}
