import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import t from "tap";
import { runProgram } from "../../bench/lib/child.js";
import { WAIT_MS } from "../cluster/harness/wait.js";
import { temporaryFolder } from "../support/temporary-folder.js";

const MAIN = fileURLToPath(new URL("../../bench/chaos/main.js", import.meta.url));

t.test("the overload fault sends draws at twice the given capacity, and plots sent and successful draws", async (t) => {
  const folder = temporaryFolder(t);
  const page = join(folder, "page");
  const options = [..."--faults overload --capacity 50 --seconds 2 --page".split(" "), page];
  const env = { ...process.env, TMPDIR: folder };
  const output = await runProgram(process.execPath, [MAIN, ...options], WAIT_MS, { env });
  const rates = /overload, Folio: 50 draws\/s capacity; (\d+) offered\/s; ([\d.]+) successful\/s/.exec(output);
  const [offered, successful] = [Number(rates?.[1]), Number(rates?.[2])];
  t.ok(offered > 55 && offered < 145 && successful > 0, output);
  t.match(output, /numbers reached no caller.*elections since the overload began.*ms to recover/);
  t.match(readFileSync(page, "utf8"), /data-plot="[^"]*offered[^"]*successful/);
});
