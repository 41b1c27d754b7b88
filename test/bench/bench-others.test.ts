import t from "tap";
import { DOCUMENT_PLACEHOLDER, withNewDocument } from "../../bench/drivers/grpc-frame.js";
import { medianRun } from "../../bench/drivers/load.js";
import type { Compared } from "../../bench/load/comparison.js";
import { buildPlots, pageOf } from "../../bench/load/page.js";
import { summarize } from "../../bench/load/random-arrivals.js";
import { comparisonTable, ETCD_PLAIN_PUT, formatTables, type Results, withGoClient } from "../../bench/load/report.js";
import { drawTransaction, ETCD, encode } from "../../bench/systems/etcd.js";
import { parsePgbench } from "../../bench/systems/postgresql.js";
import { parseRedisBenchmark } from "../../bench/systems/redis.js";

// Tests the benchmark's comparison of Folio with other systems. In a result, `unknownMax` is the most draws that may
// have happened without a response. `disagreement` is "" if the final counter matches the responses.

const latencyMs = { p50: 1, p95: 2, p99: 3, max: 4 };

t.test("redis-benchmark's result row is parsed, even with a comma in the command name", (t) => {
  const output = `"test","rps","avg_latency_ms","min_latency_ms","p50_latency_ms","p95_latency_ms","p99_latency_ms","max_latency_ms"
"incr A,B","5000.00","0.912","0.056","0.175","4.983","10.479","35.231"
`;
  t.strictSame(parseRedisBenchmark(output, 20_000), {
    acknowledged: 20_000,
    failed: 0,
    unknownMax: 0,
    seconds: 4,
    latencyMs: { p50: 0.175, p95: 4.983, p99: 10.479, max: 35.231 },
  });
  t.throws(() => parseRedisBenchmark("Could not connect", 1), /printed no result: Could not connect/);
  t.end();
});

t.test("pgbench's log is parsed as one line per drawn number", (t) => {
  // The columns are client, transaction, latency in µs, script, and the end time in seconds and µs.
  const log = "0 0 1000 0 1766180000 100\n1 0 3000 0 1766180000 200\n0 1 1000 0 1766180000 300\n";
  t.match(parsePgbench(log, 2), { acknowledged: 3, failed: 0, unknownMax: 2, seconds: 0.0031, latencyMs: { p50: 1 } });
  t.end();
});

const compared = (system: string, inFlight: number, acknowledged: number): Compared => ({
  system,
  guarantee: "kept",
  inFlight,
  outcome: { acknowledged, failed: 0, unknownMax: 0, seconds: 2, latencyMs },
  processorUsPerNumber: 200,
  disagreement: "",
});

const results: Results = {
  rows: [],
  compared: [compared("Folio", 64, 2000), compared("Folio", 1, 200), compared("</script><b>", 64, 1000)],
  steady: [],
  warm: [],
  spread: [],
  stock: [],
  kills: [],
};

t.test("the comparison table prints each system's guarantees without repeating them", (t) => {
  const text = comparisonTable(results.compared);
  t.match(text, /Folio.*64.*1000.*1\.00.*3\.00.*200.*agrees/);
  t.equal(text.match(/Folio: kept\./g)?.length, 1);
  t.end();
});

t.test("the benchmark reports the median run, or a run whose count is wrong if there is one", (t) => {
  const runs = [900, 100, 200].map((acknowledged) => compared("Folio", 1, acknowledged));
  t.equal(medianRun(runs), runs[2]);
  const wrong = { ...compared("Folio", 1, 5), disagreement: "LOST" };
  t.equal(medianRun([...runs, wrong]), wrong);
  t.end();
});

t.test("the Go clients are compared under the same load", (t) => {
  const rows = [
    compared(withGoClient("etcd"), 1, 10),
    compared(withGoClient("Folio"), 64, 300),
    compared(withGoClient("etcd"), 64, 200),
  ];
  t.match(formatTables({ ...results, compared: rows }).at(-1), /64 .* 1\.50 .* 1\.00/);
  t.end();
});

t.test(
  "the benchmark compares REST and gRPC draws with etcd transactions, and REST draws with plain etcd puts",
  (t) => {
    const rows = [
      compared("Folio REST", 64, 300),
      compared("Folio gRPC", 64, 100),
      compared(ETCD, 64, 200),
      compared(ETCD_PLAIN_PUT, 64, 400),
    ];
    t.match(
      formatTables({ ...results, compared: rows }).at(-1),
      /REST .* 1\.50 .*\n.*REST ÷ etcd, put .* 0\.75 .*\n.*gRPC .* 0\.50 /,
    );
    t.end();
  },
);

t.test(
  "the report starts with the steady-load latencies, showing the median of each percentile and its ratio to etcd",
  (t) => {
    const run = (p50: number, p99: number, disagreement = "") => {
      const { outcome } = compared("Folio", 1, 100);
      const latencyMs = { p50, p95: p99, p99, p999: p99, max: p99 };
      return { outcome: { ...outcome, latencyMs }, processorUsPerNumber: 100 * p50, disagreement };
    };
    const steady = [
      { system: "Folio, Go client", ratePerSecond: 20, ...summarize([run(4, 90), run(9, 12, "LOST"), run(6, 10)]) },
      { system: "etcd, Go client", ratePerSecond: 1000, ...summarize([run(1, 1)]) },
      { system: "etcd, Go client", ratePerSecond: 20, ...summarize([run(3, 4)]) },
    ];
    t.match(
      formatTables({ ...results, steady })[0],
      /Folio, Go client .* 20 .* 6\.00 .* 12\.00 .* 2\.00 .* 3\.00 .* 600 .* LOST/,
    );
    t.end();
  },
);

t.test("each etcd transaction replaces all three placeholders with the same new document id", (t) => {
  const template = Buffer.from(encode(drawTransaction("SG", DOCUMENT_PLACEHOLDER)));
  const documents = () =>
    withNewDocument(template)
      .toString("latin1")
      .match(/SG\/[0-9a-f-]{36}/g) ?? [];
  const [first] = documents();
  const second = documents();
  t.equal(second.length, 3);
  t.equal(new Set(second).size, 1);
  t.not(second[0], first);
  t.end();
});

t.test("a plot shows only each system's measured points, without interpolating between them", (t) => {
  const [rates, processor, ...more] = buildPlots(results);
  t.match(rates, {
    xs: [1, 64],
    lines: [
      { label: "Folio", ys: [100, 1000] },
      { label: "</script><b>", ys: [null, 500] },
    ],
  });
  t.strictSame(processor?.lines[0]?.ys, [200, 200]);
  t.strictSame(more, [], "a metric that wasn't measured has no plot");
  t.end();
});

t.test("names are HTML-escaped in the results page", (t) => {
  const page = pageOf(results);
  t.match(page, /data-plot="[^"]*&lt;\/script&gt;&lt;b&gt;/);
  t.notMatch(page, "<b>");
  t.end();
});
