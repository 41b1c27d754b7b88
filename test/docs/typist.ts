import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { runHere } from "../tools/cli/harness/in-process.js";

// A helper process that runs the `folio` commands of the docs tests, one at a time, which is faster than starting a
// process for each. The shell function `folio` in desk.ts sends it a request over a Unix socket, with the working
// directory, FOLIO_SERVER, FOLIO_API_KEY, the path for the output files, and the arguments.

// Pretend to be a terminal, because the docs show the output that a terminal gets.
process.stdout.isTTY = true;
process.env["NO_COLOR"] = "1";

const [, , socket = ""] = process.argv;

let turn: Promise<unknown> = Promise.resolve();
const server = createServer((request, response) => {
  turn = turn.then(async () => response.end(String(await run((await text(request)).split("\0").slice(0, -1)))));
});
server.listen(socket, () => process.send?.("ready"));

async function run([cwd = "", origin = "", key = "", output = "", ...parameters]: readonly string[]): Promise<number> {
  process.chdir(cwd);
  // Without a server, `folio` finds the cluster that runs in the folder.
  if (origin === "") delete process.env["FOLIO_SERVER"];
  else process.env["FOLIO_SERVER"] = origin;
  if (key === "") delete process.env["FOLIO_API_KEY"];
  else process.env["FOLIO_API_KEY"] = key;
  process.env["FOLIO_STOCK_SERVER"] = `http://${origin}`;
  const { code, stdout, stderr } = await runHere(parameters);
  writeFileSync(`${output}.out`, stdout);
  writeFileSync(`${output}.err`, stderr);
  return code;
}
