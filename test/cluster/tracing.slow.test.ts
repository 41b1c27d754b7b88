import t from "tap";
import { collector } from "../server/node/telemetry/collector.js";
import { agreedLeader, realCluster } from "./harness/real-cluster.js";
import { fetch } from "./harness/wait.js";

t.test("a trace propagates from the caller through the receiving node to the leader", async (t) => {
  const { endpoint, spans, metrics } = await collector(t);
  const cluster = await realCluster(t, { env: { OTEL_EXPORTER_OTLP_ENDPOINT: endpoint } });
  const leader = await agreedLeader(cluster);
  const follower = cluster.ids.find((id) => id !== leader) ?? 0;
  const traceId = "0af7651916cd43dd8448eb211c80319c";
  const callers = "b7ad6b7169203331";
  const answer = await fetch(`${cluster.rest(follower)}/api/v1/next`, {
    method: "POST",
    headers: { "content-type": "application/json", traceparent: `00-${traceId}-${callers}-01` },
    body: JSON.stringify({ prefix: "INV" }),
  });
  t.equal(answer.status, 200);
  // A node sends its remaining spans when it stops.
  await cluster.stop();
  const [called, committed, ...others] = spans()
    .filter((span) => span.traceId === traceId)
    .sort((one, other) => Number(one.name.startsWith("commit")) - Number(other.name.startsWith("commit")));
  t.match(called, { name: "POST /api/v1/next", parentSpanId: callers });
  t.match(committed, { name: "commit draw", parentSpanId: called?.spanId });
  t.same(others, []);
  t.ok(metrics().includes("sequential_ids_generated_total"));
  t.ok(metrics().includes("http_request_duration_seconds"));
});
