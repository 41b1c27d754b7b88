import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { LOG_BYTES_MAX, NodeProcess } from "../../../../src/tools/cli/launcher/node-process.js";

t.test("a full log file is rotated, and the running node keeps writing to the emptied file", async (t) => {
  const logPath = join(t.testdir({ "node.log": "earlier run\n", "node.log.1": "oldest\n" }), "node.log");
  const program = `
    fs.writeSync(1, Buffer.alloc(${LOG_BYTES_MAX}, "line\\n"));
    setInterval(() => {
      if (fs.fstatSync(1).size > 0) return;
      console.log("last words");
      process.exit();
    }, 20);`;
  const node = await NodeProcess.start({ id: 1, command: ["--eval", program], env: {}, logPath });
  t.teardown(() => node.signal("SIGKILL"));
  t.same((await node.exited).lastLines, ["last words"]);
  t.equal(readFileSync(logPath, "utf8"), "last words\n");
  t.equal(statSync(`${logPath}.1`).size, "earlier run\n".length + LOG_BYTES_MAX);
});
