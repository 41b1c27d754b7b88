import t, { type Test } from "tap";
import { Callers } from "../../bench/chaos/callers.js";
import type { NumberEvent } from "../../bench/chaos/events.js";
import type { Call, Change, Request, Result } from "../../bench/chaos/history.js";
import { MISSING_IN_ETCD, type MissingCall } from "../../bench/chaos/lives.js";
import { reportText, summarize } from "../../bench/chaos/report.js";
import type { Run } from "../../bench/chaos/run.js";
import type { CallerStyle, System } from "../../bench/chaos/system.js";
import { snapshotsInLogs } from "../../bench/chaos/systems/alarms.js";
import { until } from "../cluster/harness/wait.js";
import { CORRECT, call, runWith } from "./chaos-runs.js";

const KILL = { index: 0, kind: "kill", nodes: [1], hitsLeader: true, fromMs: 100, toMs: 150 } as const;

/** A change of number 1, which belongs to the document "a". */
function change(atMs: number, op: Change, result: Parameters<typeof call>[2] = 1): Call {
  return { ...call(atMs, op, result, "a"), number: 1 };
}

function problemsOf(run: Run): string[] {
  return summarize(run).violations.map(({ rule, message }) => `${rule}: ${message}`);
}

/** The states of number 1 at node 2 that pass the check. */
function acceptedStates(calls: readonly Call[]): string[] {
  return ["issued", "reserved", "confirmed", "released", "void"].filter((state) => {
    const ranges = [
      { first: 2, last: 2, state: "issued" },
      ...(state === "confirmed" ? [] : [{ first: 1, last: 1, state }]),
    ];
    const states = [{ node: 2, sequence: "S", start_us: 900_000, ranges }];
    return summarize({ ...runWith(calls), states }).checks.some(
      ({ rule, result }) => rule === "changes hold" && result === "passed",
    );
  });
}

t.test(
  "a number must end in the state of its last acknowledged change, or of one with an unknown outcome",
  async (t) => {
    const drawn = call(0, "draw", 1, "a");
    t.same(acceptedStates([drawn]), ["issued"]);
    t.same(acceptedStates([call(0, "reserve", 1, "a")]), ["reserved"]);
    t.same(acceptedStates([call(0, "reserve", 1, "a"), change(10, "confirm")]), ["confirmed"]);
    t.same(acceptedStates([drawn, change(10, "release")]), ["released"]);
    t.same(acceptedStates([drawn, change(10, "confirm"), change(20, "void")]), ["void"]);
    t.same(acceptedStates([drawn, change(10, "confirm"), change(20, "void", "unknown")]), ["confirmed", "void"]);
    t.same(acceptedStates([drawn, change(10, "release", "failed")]), ["issued"]);
  },
);

t.test("a short reservation must have expired once the cluster's own time has passed its end", async (t) => {
  const reserved = { ...call(0, "reserve", 1, "a"), ttl_seconds: 1, expires_at: "2027-01-01T00:00:01.000Z" };
  const drawn = (atMs: number, seconds: string) => ({
    ...call(atMs, "draw", 2),
    generated_at: `2027-01-01T00:00:${seconds}Z`,
  });
  t.same(acceptedStates([reserved, drawn(10, "01.000")]), ["released"]);
  t.same(acceptedStates([reserved, drawn(10, "00.999")]), ["reserved", "released"]);
  t.same(
    acceptedStates([reserved, drawn(950, "05.000")]),
    ["reserved", "released"],
    "the node was asked before that draw",
  );
});

t.test("each acknowledged change has one event, in order, and no event lacks a call", async (t) => {
  const event = (change: Change, document = "a"): NumberEvent => ({
    sequence: "S",
    first: 1,
    last: 1,
    document,
    change,
  });
  const [first, second] = [1, 2].map((n) => ({ sequence: "S", first: n, last: n, document: "d500" })) as [
    NumberEvent,
    NumberEvent,
  ];
  const problems = (events: readonly NumberEvent[], voided: Parameters<typeof call>[2] = 1) => {
    const confirm = { ...change(10, "confirm"), reservation: "S~1-0" };
    const calls = [call(0, "reserve", 1, "a"), confirm, change(20, "void", voided), call(500, "draw", 2)];
    return problemsOf({ ...runWith(calls), events }).map((text) => text.replace("events: S: ", ""));
  };
  const [confirmed, voided] = [event("confirm"), event("void")];
  t.same(problems([first, confirmed, voided, second]), []);
  t.same(problems([first, confirmed]), [], "the reader hasn't got that far");
  t.same(problems([first, confirmed, second], "unknown"), []);
  t.same(problems([first, confirmed, voided, second], "unknown"), []);
  t.same(problems([first, confirmed, second]), ["no event matches the void of 1"]);
  t.same(problems([first, confirmed, confirmed]), ["the reader got the confirm of 1 twice"]);
  t.same(problems([first, voided, confirmed]), ["the reader got the confirm of 1 out of order"]);
  t.same(problems([confirmed, first]), ["the reader got the confirm of 1 out of order"]);
  t.same(problems([first, event("confirm", "b")]), ["the reader got the confirm of 1 with another document"]);
  t.same(problems([first, confirmed, voided], "failed"), [
    "the reader got the void of 1 although no call can have made it",
  ]);
});

t.test("a reservation that was executed twice can't hide behind a call with an unknown outcome", async (t) => {
  const calls = [call(0, "reserve", 1, "a"), call(1, "reserve", "unknown", "b"), call(2, "reserve", "failed", "c")];
  const problems = (...documents: readonly string[]) => {
    const events = documents.map((reservedFor, at) => ({
      sequence: "S",
      document: "",
      reservedFor,
      first: at + 1,
      last: at + 1,
    }));
    return problemsOf({ ...runWith([...calls, call(50, "draw", 3)]), events });
  };
  t.same(problems("a", "b"), []);
  t.same(problems("a", "a"), ["events: S: one call was executed twice, and reserved 1 and 2"]);
  for (const other of ["c", ""]) {
    t.same(problems("a", other), ["events: S: the reader got the reservation of 2 although no call can have made it"]);
  }
});

t.test("a violation shows only the calls that contradict each other, with their nodes and faults", async (t) => {
  const resends = Array.from({ length: 80 }, (_, at) => ({
    ...call(10 + at * 3, "draw", at === 38 ? 2 : 1, "a"),
    node: 3,
  }));
  const report = (calls: readonly Call[]) => reportText(summarize(runWith(calls, [KILL]))).split("check failed\n")[1];
  t.equal(
    report([{ ...call(0, "draw", 1, "a"), node: 2 }, ...resends]),
    `WRONG: one key, one answer: S: a document got number 1, and then number 2
  #0 draw, a, at node 2, 0.000000 to 0.002000 s before the first fault: 1
  #124 draw, a, at node 3, 0.124000 to 0.126000 s during kill of node 1 (leader): 2`,
  );
  t.equal(
    report([call(0, "draw", 1, "a"), ...resends.slice(0, 38), call(650, "draw", 4, "b")]),
    `WRONG: no unexplained gap: S: no call can have drawn numbers 2 to 3
  #0 draw, a, 0.000000 to 0.002000 s before the first fault: 1
  #650 draw, b, 0.650000 to 0.652000 s 0.5 s after kill of node 1 (leader): 4`,
  );
  const violations = [{ rule: "same state", message: "node 2 differs", calls: [], atMs: 120 }];
  t.match(reportText(summarize({ ...runWith(CORRECT, [KILL]), violations })), "differs at 0.1 s during kill of node 1");
});

t.test("the report says whether a lagging node installed a snapshot, which a new member isn't", async (t) => {
  const faults = [
    { ...KILL, kind: "member" },
    { ...KILL, kind: "lag", fromMs: 300, toMs: 600 },
  ] as const;
  const log = [
    { time: 120, moved: { direction: "fetched" } },
    { time: 310, moved: { direction: "sent" } },
    { time: 320, moved: { direction: "fetched", failure: "stalled" } },
    { time: 500, moved: { direction: "fetched" } },
  ].map((line) => JSON.stringify(line));
  const report = async (lines: readonly string[], settings = {}) => {
    const found = await snapshotsInLogs([1], settings, () => lines.join("\n"))?.();
    const snapshots = found?.map(({ node, loggedAt = 0 }) => ({ node, atMs: loggedAt }));
    return reportText(summarize({ ...runWith(CORRECT, faults), ...(snapshots && { snapshots }) }));
  };
  t.match(await report(log), "A lagging node installed a snapshot: node 1 at 0.5 s, during lag of node 1 (leader).\n");
  t.match(await report(log.slice(0, 3)), "No lagging node installed a snapshot.");
  t.match(await report(log, { LOG_LEVEL: "warn" }), "couldn't see whether a lagging node");
});

/** Runs the callers against a system that accepts every call, until each has been through every life. */
async function callAgreeableSystem(t: Test, missing: readonly MissingCall[], rate = 20_000) {
  let last = 0;
  const result = ({ number = ++last }: Request): Result => ({ outcome: "ok", first: number, last: number });
  const styles = new Map<Request, CallerStyle>();
  const connect = (style: CallerStyle) => ({
    protocol: style.protocol,
    call: async (request: Request) => styles.set(request, style) && result(request),
    callList: async (requests: readonly Request[]) => requests.map(result),
    close: () => {},
  });
  const options = { nodes: [1], clients: 12, rate, now: () => performance.now(), leader: () => 1 };
  const callers = new Callers({ connect } as unknown as System, {
    ...options,
    missing: missing.map(({ call }) => call),
  });
  t.teardown(() => callers.close());
  callers.start();
  await until(() => callers.calls.filter(({ caller }) => caller === 11).length > 26);
  await callers.stop();
  const kinds = new Set(callers.calls.map(({ op, list }) => (list === undefined ? op : `${op} list`)));
  return { callers, styles, kinds };
}

t.test("the callers leave out exactly the calls that a system lacks", async (t) => {
  const common = ["draw", "batch", "read"];
  const changes = ["confirm", "release", "void"].flatMap((change) => [change, `${change} list`]);
  const kindsWith = async (missing: readonly MissingCall[]) => (await callAgreeableSystem(t, missing)).kinds;
  t.same(await kindsWith(MISSING_IN_ETCD), new Set(common));
  t.same(await kindsWith([]), new Set([...common, "reserve", "draw list", ...changes]));
  const report = reportText(summarize({ ...runWith(CORRECT), missingCalls: MISSING_IN_ETCD }));
  t.match(report, /Calls left out: reserve, confirm, .*, void list \(not possible with etcd\)/);
});

t.test("a document whose number may be released or voided is neither retried nor sent again", async (t) => {
  const { callers, styles } = await callAgreeableSystem(t, []);
  t.same(await callers.resendOld(), []);
  const ended = new Set(
    callers.calls.flatMap(({ op, document }) => (op === "release" || op === "void" ? document : [])),
  );
  const draws = callers.calls.filter(({ document, number }) => ended.has(document) && number === undefined);
  t.equal(draws.length, ended.size);
  t.notOk(draws.some(({ retries }) => retries));
  const resends = [...styles].filter(([request]) => request.resent_to !== undefined);
  t.ok(resends.some(([{ sequence }]) => sequence === callers.sequences.reserve));
  t.ok(resends.every(([, style]) => style.expectsRateLimit));
});
