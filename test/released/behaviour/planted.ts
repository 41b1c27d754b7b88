import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import type { Test } from "tap";
import { bundleSources, SOURCES } from "../../cluster/harness/earlier-version.js";
import { ROOT } from "../../runner/files.js";
import { replacedOnce } from "../../simulation/mutants/mirror.js";

interface Planted {
  readonly name: string;
  readonly file: string;
  /** Must occur exactly once in the file. */
  readonly find: string;
  readonly replace: string;
  /** What the comparison must report. All changes share one build, so this must not match another change's differences. */
  readonly reported: RegExp;
}

/** Changes that keep every name and type, so only a comparison of behaviour can catch them. */
export const PLANTED: readonly Planted[] = [
  {
    name: "a moved column",
    file: "src/tools/cli/import/reconcile.ts",
    find: '"listed_dates", "document_date",',
    replace: '"document_date", "listed_dates",',
    reported: /^folio reconcile .* -o csv: column (?:listed_dates: 10 -> 11|document_date: 11 -> 10)$/,
  },
  {
    name: "another exit code",
    file: "src/tools/cli/audit/gaps.ts",
    find: "if (!page.valid)",
    replace: "if (!page.valid) process.exitCode = exitCode.conflict; else if (false)",
    reported: /^folio validate -o json: exit: 1 -> 4$/,
  },
  {
    name: "a changed total",
    file: "src/sequence/report/month-counts.ts",
    find: "count.total += sizeOf(range)",
    replace: 'if (state !== "reserved") count.total += sizeOf(range)',
    reported: /summary.*\.total: "?\d+"? -> "?\d+"?$/,
  },
  {
    name: "another gRPC status",
    file: "src/server/api/schema/problem.ts",
    find: 'grpc: "ABORTED"',
    replace: 'grpc: "FAILED_PRECONDITION"',
    reported: /^gRPC .*: status: ABORTED -> FAILED_PRECONDITION$/,
  },
  {
    name: "a gRPC error that no longer names its field",
    file: "src/server/api/grpc/error-status.ts",
    find: "{ field, cause, rejected, request_id: requestId }",
    replace: "{ cause, rejected, request_id: requestId }",
    reported: /^gRPC .*: failure\.details\[0\]\.metadata\.field: ".+" -> absent$/,
  },
  {
    name: "a retry on StreamNext that isn't marked as one",
    file: "src/server/api/numbers/draw-stream.ts",
    find: "{ requestId, number, failure: undefined }",
    replace: "{ requestId, number: { ...number, replayed: false }, failure: undefined }",
    reported: /^gRPC \S+\/StreamNext .*\.number\.replayed: true -> false$/,
  },
];

/** Builds a copy of today's source with all planted changes, until the test ends. @returns the path of its `folio` */
export function buildPlanted(t: Test): string {
  // Inside the checkout, where its packages are found.
  const folder = mkdtempSync(join(ROOT, "dist/planted-"));
  t.teardown(() => rmSync(folder, { recursive: true, force: true }));
  for (const source of SOURCES) cpSync(join(ROOT, source), join(folder, source), { recursive: true });
  for (const { name, file, find, replace } of PLANTED) {
    const path = join(folder, file);
    writeFileSync(path, replacedOnce(readFileSync(path, "utf8"), { find, replace, where: `${name}, ${file}` }));
  }
  return bundleSources(relative(ROOT, folder));
}
