import t from "tap";
import { plant } from "../../bench/chaos/history.js";
import { pauseChart } from "../../bench/chaos/pause-chart.js";
import { reportText, summarize } from "../../bench/chaos/report.js";
import { NotInjected } from "../../bench/chaos/system.js";
import { removeWatching, type View } from "../../bench/chaos/systems/removal.js";
import { machine } from "../../bench/lib/printing.js";
import { LaunchError } from "../../src/tools/cli/launcher/errors.js";
import { until } from "../cluster/harness/wait.js";
import { CORRECT, call, runWith } from "./chaos-runs.js";

/** What a node says while node 1 leads, and has ten entries. */
function viewAt(node: number, second: Partial<View["nodes"][number]> = {}): View {
  const member = (id: number) => ({ id, reachable: true, last_index: 10, match_index: 10 });
  // Node 3 is being removed, and has been stopped for that.
  const nodes = [member(1), { ...member(2), ...second }, { ...member(3), reachable: false, match_index: 0 }];
  return { node_id: node, leader_id: 1, term: 2, nodes };
}

t.test("a refused removal is only excused while another voter is missing or behind", async (t) => {
  const excuse = async (viewOf: (node: number) => View | undefined) => {
    let polls = 0;
    const failure = await removeWatching({
      others: [1, 2],
      viewOf: async (node) => {
        if (node === 1) polls++;
        return viewOf(node);
      },
      remove: () => until(() => polls >= 2).then(() => Promise.reject(new LaunchError("could not remove node 3"))),
    }).catch((error: unknown) => error);
    return failure instanceof NotInjected ? (failure.excuse ?? "none") : failure;
  };
  t.same(
    await Promise.all([
      excuse(viewAt),
      excuse((node) => viewAt(node, { reachable: false })),
      excuse((node) => (node === 2 ? undefined : viewAt(node))),
      excuse((node) => viewAt(node, { match_index: 4 })),
    ]),
    ["none", ...["missing", "missing", "behind"].map((state) => `the removal was refused while node 2 was ${state}`)],
  );
});

const FAULT = { index: 0, kind: "member", nodes: [1], hitsLeader: true, fromMs: 100, injectedMs: 110 } as const;

t.test("an attempt at a fault isn't charged to the one before it, and the verdict counts it", async (t) => {
  const calls = [90, 200, 290, 900].map((atMs, place) => call(atMs, "draw", place + 1));
  const notRun = [{ kind: "member", reason: "it was refused", triedAtMs: 300 }] as const;
  const report = summarize({ ...runWith(calls, [{ ...FAULT, kind: "pause", toMs: 150 }]), notRun });
  t.match(report, { verdict: "correct", faults: [{ kind: "pause", pauseMs: 102 }] });
  t.match(reportText(report), /didn't run: member \(it was refused\).*every check passed; 1 fault didn't run$/s);
});

t.test("a fault from which the nodes didn't recover gets no bar", async (t) => {
  const violations = [{ rule: "recovery", message: "node 1 didn't join", calls: [] }];
  const report = summarize({ ...runWith(CORRECT, [{ ...FAULT, toMs: 1000 }]), violations });
  t.equal(report.verdict, "wrong");
  t.match(pauseChart([report]).markup, "Folio: not measured");
});

t.test("an overloaded machine is named right under the verdict, but after a failed safety check", async (t) => {
  const load = 10 * machine().processors;
  const violations = [{ rule: "no exit", message: "node 2 aborted", calls: [] }];
  const crashed = reportText(summarize({ ...runWith(CORRECT), load, violations }));
  t.match(crashed, /an availability check failed\nThe machine was overloaded.*\n.*node 2 aborted/);
  const wrong = reportText(summarize({ ...runWith(plant(CORRECT, "duplicate")), load }));
  t.match(wrong, /a safety check failed\nWRONG: no number twice.*\nThe machine was overloaded[^\n]*$/s);
});
