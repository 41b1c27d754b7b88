import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import t, { type Test } from "tap";
import type { Rule } from "../../bench/chaos/checks.js";
import { startChaos } from "../bench/chaos-process.js";
import { ROOT } from "../runner/files.js";
import { replacedOnce } from "../simulation/mutants/mirror.js";

// The chaos benchmark must fail for each of these bugs. Each schedule only has faults that every default run has too.

interface PlantedBug {
  readonly name: string;
  /** Text that occurs once in the bundle. */
  readonly find: string;
  readonly replace: string;
  readonly schedule: string;
  readonly heading: "safety" | "availability";
  /** At least one of these checks must fail. */
  readonly rules: readonly Rule[];
  /** What the report must say. */
  readonly shows?: RegExp;
}

const BUGS: readonly PlantedBug[] = [
  {
    name: "a follower that knows a leader never starts an election",
    find: "function startPreVote(state) {",
    replace: `function startPreVote(state) {
      if (state.role.name === "follower" && state.role.leader !== undefined) return restartElectionTimer(state);`,
    schedule: "kill:leader:1",
    heading: "availability",
    rules: ["majority serves"],
  },
  {
    // It counts documents, because the number of log entries in a run depends on the machine's speed.
    name: "only the last 300 documents are remembered",
    find: "this.#state.put(documentKey(prefix, documentRef),",
    replace: `const known = (globalThis.knownDocuments ??= []);
      if (known.push(documentKey(prefix, documentRef)) > 300) this.#state.delete(known.shift());
      this.#state.put(documentKey(prefix, documentRef),`,
    schedule: "burst",
    heading: "safety",
    rules: ["old documents"],
  },
  {
    name: "the log isn't synced",
    find: "await batch.write({ sync: true });",
    replace: 'await batch.write({ sync: !this.location.endsWith("log") });',
    schedule: "power-cut",
    heading: "safety",
    rules: ["no broken invariant"],
  },
  {
    name: "nothing is synced",
    find: "await batch.write({ sync: true });",
    replace: "await batch.write({ sync: false });",
    // The first restart makes the stores durable, so the nodes can't tell what the power cut takes from them.
    schedule: "kill-all,power-cut",
    heading: "safety",
    rules: ["power cut"],
  },
  {
    name: "the leader commits without a majority",
    find: "id === options.id ? state.durableIndex : leader.progress.get(id)?.matchIndex ?? 0",
    replace: "state.durableIndex",
    schedule: "partition:leader",
    heading: "safety",
    rules: ["same state", "no broken invariant"],
  },
  {
    name: "a received snapshot loses documents",
    find: "this.builder.add(rows,",
    replace: 'this.builder.add(rows.filter(({ key }) => !key.startsWith("m1/r/")),',
    schedule: "member:follower",
    heading: "safety",
    rules: ["same state", "old documents"],
  },
  {
    name: "a follower reads without waiting for the read index",
    find: "if (this.#admits(waiter)) this.#queued.push({ waiter, deadline });",
    replace: "this.addLocal(waiter, deadline);",
    schedule: "slow:follower",
    heading: "safety",
    rules: ["real time"],
  },
  {
    name: "a reservation's confirm is acknowledged, and changes nothing",
    find: "const change = settleSlots(state, { sequence, series, stretches, day: held.day }, to, context);",
    replace: `if (to === "confirmed") return { ...settlementOf(held, ranges), repeated: false };
      const change = settleSlots(state, { sequence, series, stretches, day: held.day }, to, context);`,
    schedule: "slow:follower",
    heading: "safety",
    rules: ["changes hold"],
    shows: /must be confirmed, but node \d says that it is reserved.*\n.* reserve, .*\n.* confirm of \d+, .*at node \d/,
  },
  {
    name: "the caches of sequences and series survive a snapshot",
    find: "this.#sequences.clear();\n    this.#series.clear();",
    replace: "",
    schedule: "lag:follower",
    heading: "safety",
    rules: ["no number twice", "same state", "no broken invariant"],
    shows: /A lagging node installed a snapshot/,
  },
  {
    name: "a release has its event, but leaves the number as it was",
    find: "markSlots(state, series, { ...slots, state: to,",
    replace: 'if (to !== "released") markSlots(state, series, { ...slots, state: to,',
    schedule: "slow:follower",
    heading: "safety",
    rules: ["changes hold"],
    shows: /must be released, but node \d says that it is (issued|reserved)/,
  },
  {
    name: "the void of a confirmed number is taken for a retry",
    find: "if (stateOf(mark, context.steadyTime) === to)",
    replace: 'if (stateOf(mark, context.steadyTime) === to || (to === "void" && mark?.state === "confirmed"))',
    schedule: "slow:follower",
    heading: "safety",
    rules: ["events"],
    shows: /must be void, but node \d says that it is confirmed.*no event matches the void of/s,
  },
  {
    // The payload starts with the provenance and its length. The next byte is 0x52 for `reserve`, which is field 10.
    name: "a reservation that a follower resends is applied twice",
    find: 'if (sessions.admit(session, request).kind !== "execute")',
    replace: `const bodyAt = payload[1] < 128 ? 2 + payload[1] : 3 + (payload[1] - 128) + 128 * payload[2];
      if (sessions.admit(session, request).kind === "repeated" && payload[bodyAt] === 0x52)
        return (yield* this.#execute(parts, context)).map(({ record }) => record);
      if (sessions.admit(session, request).kind !== "execute")`,
    schedule: "partition:follower,partition:follower,partition:follower",
    heading: "safety",
    rules: ["events"],
    shows: /one call was executed twice, and reserved \d+ and \d+\n.* reserve, /,
  },
];

/** A copy of the built program with the bug. It is inside the checkout, so that it finds the native modules. */
function buildWith(t: Test, bug: PlantedBug): string {
  const checkout = mkdtempSync(join(ROOT, "dist-mutant-"));
  t.teardown(() => rmSync(checkout, { recursive: true, force: true }));
  const bundle = join(checkout, "dist/bin/folio");
  const filter = (path: string) => !/\.map$|code-cache$/.test(path);
  for (const part of ["package.json", "dist/bin"]) {
    cpSync(join(ROOT, part), join(checkout, part), { recursive: true, filter });
  }
  const chunks = readdirSync(bundle).flatMap((name) => (name.endsWith(".cjs") ? join(bundle, name) : []));
  const chunk = chunks.find((path) => readFileSync(path, "utf8").includes(bug.find));
  if (chunk === undefined) throw new Error(`the bundle no longer has ${bug.find}`);
  writeFileSync(chunk, replacedOnce(readFileSync(chunk, "utf8"), { ...bug, where: bug.name }));
  return checkout;
}

for (const bug of BUGS) {
  t.test(`a chaos run fails under ${bug.heading} if ${bug.name}`, async (t) => {
    const { code, output, checks } = await startChaos(t, [
      "--build",
      buildWith(t, bug),
      "--schedule",
      bug.schedule,
    ]).results();
    t.equal(code, 1, output);
    t.match(output, `${bug.heading} check failed`);
    if (bug.shows !== undefined) t.match(output, bug.shows);
    t.ok(
      bug.rules.some((rule) => checks[rule] === "failed"),
      output,
    );
  });
}
