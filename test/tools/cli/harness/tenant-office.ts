import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Test } from "tap";
import type { Command } from "../../../../src/sequence/command.js";
import { person } from "./terminal-user.js";

/** Reads each row's tenant from the column Company. */
export const BY_COMPANY = ["--tenant-column", "Company"];

/** The fixture for tenant tests: an in-memory node on which each tenant gets its own copy of INV. None has one yet. */
export async function tenantOffice(t: Test, settings: object = {}) {
  const node = await person(t);
  await node.callRest("POST", "/config/INV", {
    per_tenant: true,
    tenant_required: false,
    time_zone: "UTC",
    ...settings,
  });
  const folder = t.testdir();
  const { backend } = node;
  const propose = backend.propose.bind(backend);
  return {
    ...node,
    folder,
    /** Writes a CSV file and returns its path. */
    list: (...lines: readonly string[]) => {
      writeFileSync(join(folder, "list.csv"), lines.join("\n"));
      return join(folder, "list.csv");
    },
    /** Fails each command for which `failure` returns an error. Call it without an argument to end that. */
    failCommands: (failure: (command: Command) => Error | undefined = () => undefined) => {
      backend.propose = async (command, options) => {
        const error = failure(command);
        if (error !== undefined) throw error;
        return propose(command, options);
      };
    },
  };
}
