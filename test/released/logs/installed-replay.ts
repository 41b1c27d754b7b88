import { spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { buildSync } from "esbuild";
import type { Test } from "tap";
import { isLiveLevel } from "../../../src/raft/machine.js";
import { RELEASED_LEVELS } from "../../cluster/harness/earlier-version.js";
import { WAIT_MS } from "../../cluster/harness/wait.js";
import { readRecording } from "./replay.js";

/**
 * Replays the logs of the old levels with an installed copy's frozen rules, libraries and Node.js.
 * @param node a command that runs Node.js in that copy's `dist/bin/folio`, where a node resolves its imports
 */
export function replaysRecordedLogs(t: Test, node: { program: string; parameters: string[]; cwd?: string }): void {
  const logs = RELEASED_LEVELS.filter(({ level }) => !isLiveLevel(level)).flatMap(
    ({ level }) => readRecording(level).logs,
  );
  t.not(logs.length, 0, "the recorded logs were found");
  const contents = `
    import { findDifference, replay, THIS_VERSION } from "./replay.js";
    export async function replayAll(logs) {
      for (const log of logs) console.log(findDifference(log, await replay(THIS_VERSION, log.entries)) ?? "same");
    }`;
  const { outputFiles } = buildSync({
    stdin: { contents, resolveDir: fileURLToPath(new URL(".", import.meta.url)) },
    bundle: true,
    packages: "external",
    platform: "node",
    format: "esm",
    write: false,
  });
  const input = `${outputFiles[0]?.text}\nawait replayAll(JSON.parse(${JSON.stringify(JSON.stringify(logs))}));`;
  const options = { cwd: node.cwd, input, encoding: "utf8", timeout: WAIT_MS } as const;
  const { stdout, stderr } = spawnSync(node.program, [...node.parameters, "--input-type=module"], options);
  t.equal(stderr + stdout, "same\n".repeat(logs.length), `${logs.length} recorded logs replay unchanged`);
}
