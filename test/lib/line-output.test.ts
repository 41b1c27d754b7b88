import { closeSync, constants, openSync, readFileSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { type LineDescriptor, LineOutput } from "../../src/lib/line-output.js";
import { until } from "../cluster/harness/wait.js";
import { namedPipe } from "../server/node/telemetry/pipe.js";
import { withoutFile, withoutUnixProgram } from "../support/probes.js";

const { O_NONBLOCK, O_WRONLY } = constants;
const withoutPipes = withoutUnixProgram("mkfifo");

/**
 * Opens a file and never closes it, because the log writer may still retry a write after the test has ended. `isSlow`
 * tells the writer that writes may block, so that it does them asynchronously.
 */
function opened(path: string, flags: string | number, isSlow: boolean): LineDescriptor {
  return { fd: openSync(path, flags), isSlow };
}

const line = (number: number) => `line ${number} ${"x".repeat(90)}\n`;
const lines = (first: number, last: number) =>
  Array.from({ length: last - first + 1 }, (_, place) => line(first + place)).join("");

t.test(
  "when the log reader is slow, lines are buffered, then dropped and counted, and a notice reports the loss",
  { skip: withoutPipes },
  async (t) => {
    const pipe = namedPipe(t);
    let output: LineOutput;
    const told = (dropped: number) => output.write(`${dropped} dropped\n`);
    output = new LineOutput(opened(pipe.path, O_WRONLY | O_NONBLOCK, false), told, 200_000);
    let written = 0;
    while (output.dropped < 10) output.write(line(written++));
    const kept = written - 10;
    t.ok(output.waiting > 1900, "about 200 000 characters of lines are buffered");
    let text = "";
    await until(() => {
      text += pipe.read();
      return output.waiting === 0;
    });
    output.write(line(written));
    text += pipe.read();
    t.ok(text === `${lines(0, kept - 1)}10 dropped\n${line(written)}`, "every line is complete and in order");
    t.equal(output.dropped, 10);
  },
);

t.test("logging to a pipe resumes when a new reader attaches", { skip: withoutPipes }, async (t) => {
  const pipe = namedPipe(t);
  const output = new LineOutput(opened(pipe.path, O_WRONLY | O_NONBLOCK, false), () => undefined);
  pipe.closeReader();
  output.write(line(1));
  t.equal(output.waiting, 1);
  t.equal(output.flushSync(), false);
  const reader = openSync(pipe.path, constants.O_RDONLY | O_NONBLOCK);
  t.teardown(() => closeSync(reader));
  await until(() => output.waiting === 0);
  t.equal(output.dropped, 0);
});

t.test("a full disk doesn't block logging calls", { skip: withoutFile("/dev/full") }, async (t) => {
  for (const isSlow of [false, true]) {
    const output = new LineOutput(opened("/dev/full", "w", isSlow), () => undefined, 1000);
    for (let number = 0; number < 20; number++) output.write(line(number));
    t.ok(output.dropped > 0);
    t.equal(output.flushSync(), false);
    t.equal(output.waiting + output.dropped, 20);
  }
});

t.test("a log file contains every line once and in order, including those written just before exit", async (t) => {
  const path = join(t.testdir(), "log");
  const output = new LineOutput(opened(path, "a", true), () => undefined);
  for (let number = 0; number < 3000; number++) output.write(line(number));
  t.equal(readFileSync(path, "utf8"), "", "the lines aren't written synchronously");
  await until(() => output.waiting === 0);
  output.write(line(3000));
  output.write(line(3001));
  t.ok(output.flushSync());
  t.ok(readFileSync(path, "utf8") === lines(0, 3001));
});
