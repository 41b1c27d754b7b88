import t from "tap";
import { getNext } from "../../bench/drivers/grpc-frame.js";
import { parseH2load } from "../../bench/drivers/h2load-load.js";
import { http2Load } from "../../bench/drivers/http2-load.js";
import { disagreement } from "../../bench/drivers/load.js";
import { streamLoad } from "../../bench/drivers/stream-load.js";
import { parseWrk } from "../../bench/drivers/wrk-load.js";
import { parseMetrics, sharing } from "../../bench/lib/metrics.js";
import { UsageError } from "../../bench/lib/usage.js";
import { EchoProcess } from "../../bench/load/echo-process.js";
import { parseOptions } from "../../bench/load/options.js";
import { callAtRandom } from "../../bench/load/random-arrivals.js";
import { type Row, table, timeLineTable } from "../../bench/load/report.js";

const latencyMs = { p50: 1, p95: 2, p99: 3, max: 4 };

t.test("wrk's result counts error responses as failed, and in-flight requests as unknown", (t) => {
  const output = `Running 1s test
RESULT {"requests":1000,"us":2000000,"p50":500,"p95":1500,"p99":2500,"max":9000,"status":3,"lost":2}
`;
  t.strictSame(parseWrk(output, 64), {
    acknowledged: 997,
    failed: 5,
    unknownMax: 69,
    seconds: 2,
    latencyMs: { p50: 0.5, p95: 1.5, p99: 2.5, max: 9 },
  });
  t.throws(() => parseWrk("unable to connect", 1), /wrk printed no result/);
  t.end();
});

t.test("h2load's log yields one latency per successful request, and other requests count as failed", (t) => {
  // The columns are start time in µs, HTTP status (-1 for a failed request), and latency in µs.
  const log = "1700000000000001\t200\t1000\n1700000000000002\t200\t2000\n1700000000000003\t-1\t50\n";
  const outcome = parseH2load(log, 1, 8);
  t.match(outcome, { acknowledged: 2, failed: 1, unknownMax: 9, seconds: 1 });
  t.equal(Math.round(outcome.latencyMs.max), 2);
  t.end();
});

t.test(
  "metrics are summed across labels, and mean batch sizes are computed from the difference between two scrapes",
  (t) => {
    const before = parseMetrics(
      [
        "# HELP raft_commands_per_entry x",
        "# TYPE raft_commands_per_entry histogram",
        'raft_commands_per_entry_bucket{le="1"} 5',
        "raft_commands_per_entry_sum 10",
        "raft_commands_per_entry_count 10",
        'raft_transitions_total{kind="a"} 1',
        'raft_transitions_total{kind="b"} 2',
        "",
      ].join("\n"),
    );
    t.equal(before.get("raft_transitions_total"), 3);
    t.notOk(before.has("raft_commands_per_entry_bucket"));
    const after = parseMetrics("raft_commands_per_entry_sum 650\nraft_commands_per_entry_count 20\n");
    // Between the scrapes, 640 commands shared 10 log entries.
    t.strictSame(sharing(before, after), { commandsPerEntry: 64, entriesPerSync: undefined });
    t.end();
  },
);

t.test("the benchmark detects both missing numbers and unexpected extra numbers", (t) => {
  // 100 draws were acknowledged, and up to 5 more may have happened, so the counter must be from 100 to 105.
  const outcome = { acknowledged: 100, failed: 1, unknownMax: 5, seconds: 1, latencyMs };
  t.equal(disagreement(100, outcome), "");
  t.equal(disagreement(105, outcome), "");
  t.match(disagreement(99, outcome), /^LOST/);
  t.match(disagreement(106, outcome), /^TOO MANY/);
  t.end();
});

t.test("options have defaults, and invalid values are rejected with the option's name", (t) => {
  t.match(parseOptions([]), {
    seconds: 10,
    protocols: ["rest", "grpc", "stream"],
    inFlight: [1, 64, 256],
    nodes: 3,
    at: "leader",
    builtIn: false,
  });
  t.match(parseOptions(["--quick", "--only", "grpc", "--in-flight", "8"]), {
    seconds: 2,
    protocols: ["grpc"],
    inFlight: [8],
  });
  t.equal(parseOptions(["--help"]), undefined);
  const wrong = [
    ["--only", "soap"],
    ["--in-flight", "0"],
    ["--in-flight", "1,x"],
    ["--nodes", "2"],
    ["--seconds", "1e3"],
    ["--at", "nowhere"],
    ["--unknown"],
    ["--invoices", "soap"],
    ["--standby"],
    ["--invoices", "all", "--backlog", "100"],
    ["--invoices", "timer", "--backlog", "many"],
    ["--invoices", "all", "--workloads", "all"],
    ["--workloads", "soap"],
    ["--workloads", "all", "--kills", "1"],
    ["--baseline", "."],
    ["--calls", "rest"],
    ["--features", "--calls", "("],
    ["--features", "--size", "99"],
    ["--features", "--workloads", "all"],
    ["--server", "ftp://127.0.0.1"],
    ["--server", "127.0.0.1:8080", "--kills", "1"],
    ["--kills", "1", "--nodes", "1"],
  ];
  for (const parameters of wrong) {
    t.throws(() => parseOptions(parameters), UsageError, parameters.join(" "));
  }
  t.end();
});

t.test(
  "the results table shows throughput, its ratio to the baseline server, and the result of the consistency check",
  (t) => {
    const outcome = { acknowledged: 1000, failed: 0, unknownMax: 1, seconds: 2, latencyMs };
    const row: Row = {
      protocol: "rest",
      generator: "wrk",
      inFlight: 64,
      cluster: outcome,
      echo: { ...outcome, acknowledged: 4000 },
      commandsPerEntry: 12.34,
      entriesPerSync: undefined,
      processorUsPerNumber: Number.NaN,
      mainThreadUsPerNumber: 37.2,
      // A draw's mean time in each stage, in ms: waiting for a log entry, the disk write, replicating and applying, and
      // handling the request and response.
      timeLine: { waits: 1.5, written: 2.5, applied: 0.5, atEdge: 0.25 },
      disagreement: "",
    };
    t.match(table([row]), /rest wrk.*64.*500.*1\.00.*2\.00.*3\.00.*4\.00.*0.*12\.3.*-.*2000.*0\.25.*37.*agrees/);
    t.match(timeLineTable([row]), /rest.*64.*1\.50.*2\.50.*0\.50.*0\.25/);
    t.match(table([{ ...row, disagreement: "LOST: 1" }]), /LOST: 1/);
    t.end();
  },
);

t.test(
  "the built-in gRPC load generators get responses from a baseline server, and fail when no server is listening",
  async (t) => {
    const server = await EchoProcess.start("grpc");
    t.teardown(() => server.stop());
    const plan = { host: "127.0.0.1", port: server.port, prefix: "SG", inFlight: 6, seconds: 0.2 };
    for (const load of [http2Load, streamLoad]) {
      const outcome = await load.run(plan);
      t.ok(outcome.acknowledged >= plan.inFlight);
      t.equal(outcome.failed, 0);
    }
    const arrivals = await callAtRandom(plan, getNext("SG"), { ratePerSecond: 200, seconds: 0.1 });
    t.ok(arrivals.acknowledged > 0);
    t.equal(arrivals.failed, 0);
    await server.stop();
    for (const load of [http2Load, streamLoad]) {
      await t.rejects(load.run(plan), { code: "ECONNREFUSED" }, "the load fails instead of reporting zero throughput");
    }
  },
);
