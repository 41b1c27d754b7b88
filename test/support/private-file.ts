import { statSync } from "node:fs";
import { basename } from "node:path";
import type { Test } from "tap";
import { withoutFileModes } from "./probes.js";

/** Checks for mode 0600 in a subtest, so that the rest of the test also runs where files have no modes. */
export async function isPrivateFile(t: Test, path: string): Promise<void> {
  await t.test(`only its owner can read ${basename(path)}`, { skip: withoutFileModes }, async (t) => {
    t.equal(statSync(path).mode & 0o777, 0o600);
  });
}
