import { mkdtempSync } from "node:fs";
import { rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Test } from "tap";

/**
 * A folder outside the repository, which is deleted after the test. Use it for a node that stops in a teardown:
 * `t.testdir` can be deleted before the teardowns run, and Windows can't delete an open store.
 */
export function temporaryFolder(t: Test): string {
  const folder = mkdtempSync(join(tmpdir(), "folio-test-"));
  t.teardown(() => rm(folder, { recursive: true, force: true }));
  return folder;
}
