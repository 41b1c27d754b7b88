import { clientId, disagreement, type LoadGenerator, medianRun, tooManyFailed } from "../drivers/load.js";
import { generatedAt } from "../lib/measured-cluster.js";
import { UsageError } from "../lib/usage.js";
import type { Compared } from "./comparison.js";
import { type BenchOptions, SERVER_PREFIX as prefix } from "./options.js";
import { GUARANTEE } from "./report.js";

type Headers = Readonly<Record<string, string>>;

/** So many requests failed that there is nothing to measure. */
export class LoadFailure extends Error {
  override readonly name = "LoadFailure";
}

/** Makes one draw, to report a bad key, certificate or rate limit. The load generators don't say why calls fail. */
async function tryDraw(origin: string, headers: Headers): Promise<void> {
  const response = await fetch(`${origin}/api/v1/next`, {
    method: "POST",
    headers: { ...headers, "content-type": "application/json" },
    body: JSON.stringify({ prefix, client_id: clientId }),
    signal: AbortSignal.timeout(15_000),
  }).catch((error: Error) => {
    throw new UsageError(`no REST port of a node answers at ${origin} (${error.cause ?? error.message})`);
  });
  const text = await response.text();
  if (!response.ok) throw new UsageError(`${origin} refused a draw from ${prefix} with ${response.status}: ${text}`);
}

/** Measures one node of a cluster that runs already, over REST. */
export async function measureServer(
  server: URL,
  generator: LoadGenerator,
  { inFlight: loads, seconds, runs, guard }: Pick<BenchOptions, "guard" | "inFlight" | "seconds" | "runs">,
  apiKey: string | undefined,
): Promise<Compared[]> {
  const { origin, hostname: host } = server;
  const headers: Headers = apiKey ? { "x-api-key": apiKey } : {};
  const isSecure = server.protocol === "https:";
  const plan = { host, port: Number(server.port || (isSecure ? 443 : 80)), isSecure, headers, prefix, seconds, guard };
  await tryDraw(origin, headers);
  // Counted from the start: draws in progress at the end of one load may be applied during the next.
  const before = await generatedAt(origin, prefix, headers);
  const sent = { acknowledged: 0, unknownMax: 0 };
  const about = { system: `Folio REST at ${origin}`, guarantee: GUARANTEE, processorUsPerNumber: Number.NaN };
  const rows: Compared[] = [];
  for (const inFlight of loads) {
    const measured: Compared[] = [];
    while (measured.length < runs) {
      const outcome = await generator.run({ ...plan, inFlight });
      const failure = tooManyFailed(outcome);
      if (failure !== "") {
        const why = await tryDraw(origin, headers).then(
          () => "A single draw succeeds now, so check the rate limits and the node's log",
          (error: Error) => error.message,
        );
        throw new LoadFailure(`${failure}, with ${inFlight} in flight. ${why}`);
      }
      sent.acknowledged += outcome.acknowledged;
      sent.unknownMax += outcome.unknownMax;
      const generated = (await generatedAt(origin, prefix, headers)) - before;
      measured.push({ ...about, inFlight, outcome, disagreement: disagreement(generated, sent) });
    }
    rows.push(medianRun(measured));
  }
  return rows;
}
