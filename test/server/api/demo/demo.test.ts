import t, { type Test } from "tap";
import type { Command, CommandResult, Drawn } from "../../../../src/sequence/public/requests.js";
import type { Backend } from "../../../../src/server/api/backend.js";
import { NumberCheck, verdictText } from "../../../../src/server/api/demo/verdict.js";
import { batch, configure, draw, NOBODY, NumberingWorld, release, reset, voided } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

const demo = { kill: () => undefined };

t.test("demos report the numbers they drew", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t), demo });
  const show = async (path: string) => (await call(app, { method: "POST", url: `/api/v1/demo/${path}` })).body;
  t.match(await show("basic"), {
    name: "Basic Sequence Generation Demo",
    success: true,
    sequences: [1, 2, 3, 4, 5, 6],
    steps: { length: 9 },
    // UTC without a zone suffix, the format that the legacy service's callers expect.
    timestamp: /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}$/,
  });
  t.match(await show("concurrent"), { success: true, sequences: { length: 100 }, summary: /no duplicates, no gaps/ });
  const gaps = await show("gaps");
  // The earlier demos drew 106 numbers. This one releases 112 and draws it again, so that number appears twice.
  t.match(gaps, { success: true, sequences: [107, 108, 109, 110, 111, 112, 112, 113, 114] });
  t.match(await show("load-test?totalRequests=300&concurrentThreads=7"), {
    success: true,
    sequences: { length: 300 },
    summary: /^300 numbers at \d+ per second, no duplicates/,
  });
  t.match(await show("failover"), { code: "UNAUTHENTICATED" });
});

const PREFIX = "INVOICE";
const PATHS = ["basic", "concurrent", "gaps", "load-test?totalRequests=50"];

/** Gets each of a demo's draws with its position, counted from 1, and returns what the demo receives. */
type Interference = (drawn: Drawn, position: number, world: NumberingWorld) => Drawn;

/** Runs a demo on a new sequence whose numbers 1 to 20 are issued. */
async function runBeside(t: Test, path: string, interfere: Interference, before: readonly Command[] = []) {
  const world = new NumberingWorld();
  const real = await domainBackend(t, world);
  for (const command of [configure(PREFIX, { gapPolicy: "reuse" }), batch(PREFIX, 20), ...before]) world.apply(command);
  let position = 0;
  const propose = async (command: Command): Promise<CommandResult> => {
    const result = await real.propose(command);
    return result.kind === "drawn" ? interfere(result, ++position, world) : result;
  };
  const backend: Backend = { ...real, propose };
  const { app } = await startTestServer(t, { backend, demo });
  return (await call(app, { method: "POST", url: `/api/v1/demo/${path}` })).body;
}

/** Other callers send these commands after the demo's draw at this position. */
function after(wanted: number, commands: (drawn: Drawn) => readonly Command[]): Interference {
  return (drawn, position, world) => {
    if (position === wanted) for (const command of commands(drawn)) world.apply(command);
    return drawn;
  };
}

const releaseOf = (counter = 0) => release({ prefix: PREFIX, counter });
const undisturbed: Interference = (drawn) => drawn;

for (const path of PATHS) {
  t.test(`the demo ${path} only fails if a number is wrong`, async (t) => {
    const outcome = async (interfere: Interference, before: readonly Command[] = []) => {
      const { success, steps } = await runBeside(t, path, interfere, before);
      return `${success}: ${(steps as string[]).find((step) => step.includes("audit trail"))}`;
    };
    const others = after(2, () => [draw(PREFIX), batch(PREFIX, 30)]);
    t.match(await outcome(others), /^true: .*no duplicates, no gaps\. Other callers drew 31 numbers/);
    t.match(await outcome(undisturbed, [releaseOf(3)]), /^true: .*no duplicates, no gaps\.$/, "an older release");
    const ownReleased = after(2, ({ ranges }) => [releaseOf(ranges[0]?.first)]);
    t.match(await outcome(ownReleased), /^true: .*no duplicates, no gaps\.$/, "it gets one of its numbers again");
    const othersVoided = after(2, () => [draw(PREFIX), voided(PREFIX, 21)]);
    t.match(await outcome(othersVoided), /^true: .*no duplicates, no unexplained gaps/);
    t.match(await outcome(after(2, () => [reset(PREFIX, 5000)])), /^true: .*no duplicates, gaps not checked/);
    t.match(await outcome(after(2, () => [batch(PREFIX, 600_000)])), /^true: .*no duplicates, gaps not checked/);

    const repeats: Interference = (drawn, position) =>
      position === 3 ? { ...drawn, ranges: [{ first: 21, last: 21 }] } : drawn;
    t.match(await outcome(repeats), /^false: .*ERROR: 1 duplicate/);
    const forgets: Interference = (drawn, position) => (position === 3 ? { ...drawn, messageId: "1-99" } : drawn);
    t.match(await outcome(forgets), /^false: .*no duplicates, ERROR: 1 number lost/);
  });
}

t.test("a number that the counter passes without a record is lost", async (t) => {
  const receipts = [1, 3].map((counter) => ({ messageId: `${counter}-0`, counter, isReused: false }));
  const check = new NumberCheck(receipts, 1);
  for (const { messageId, counter } of receipts) {
    check.add({
      ...NOBODY,
      kind: "drawn",
      prefix: PREFIX,
      time: 0,
      messageId,
      ranges: [{ first: counter, last: counter }],
    });
  }
  t.equal(verdictText(check.verdict()), "no duplicates, ERROR: 1 number lost");
});

t.test("the abandoned invoice's demo says what became of its number", async (t) => {
  const world = new NumberingWorld();
  const real = await domainBackend(t, world);
  const propose = async (command: Command) => {
    const result = await real.propose(command);
    if (command.kind === "release") world.apply(draw(PREFIX));
    return result;
  };
  const { app } = await startTestServer(t, { backend: { ...real, propose }, demo });
  const { body } = await call(app, { method: "POST", url: "/api/v1/demo/gaps" });
  t.match(body, { success: true, summary: "6 was released and reused by another invoice" });
  const older = after(6, () => [1, 2, 3].map(releaseOf));
  t.match(await runBeside(t, "gaps", older), { success: true, summary: "once the older gaps are filled" });
  const keepsGaps = [configure(PREFIX, { gapPolicy: "keep" })];
  t.match(await runBeside(t, "gaps", undisturbed, keepsGaps), { success: false, summary: "Check that the gap policy" });
});

t.test("the failover demo doesn't kill the leader if no other node could take over", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t), demo });
  const { body } = await call(app, { method: "POST", url: "/api/v1/demo/failover", headers: ADMIN });
  t.match(body, { success: false, summary: /^This needs three running nodes/ });
});

t.test("demos are unavailable without DEMO_ENABLED", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  t.equal((await call(app, { method: "POST", url: "/api/v1/demo/basic" })).status, 404);
  t.equal((await call(app, { method: "POST", url: "/api/v1/demo/kill", headers: ADMIN })).status, 404);
});
