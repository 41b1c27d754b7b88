import fc from "fast-check";
import t, { type Test } from "tap";
import {
  GetNextBatchRequest,
  type GetNextBatchResponse,
  GetNextRequest,
  type GetNextResponse,
} from "../../../../src/generated/sequentialid/sequential_id.js";
import { NumberingWorld } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { responseOf, startTestServer as startGrpcTestServer } from "../harness/grpc.js";
import { type Answer, call, startTestServer } from "../harness/rest.js";

/** A draw request. `inQuotes` sends its key in double quotes, which must make no difference. */
interface Asked {
  readonly prefix: string;
  readonly count: number;
  readonly site: string;
  readonly inQuotes: boolean;
  readonly node: 0 | 1;
}

interface Outcome {
  /** The drawn counters, or undefined if the draw was rejected. `why` then has the error. */
  readonly counters: readonly number[] | undefined;
  readonly replayed: boolean;
  readonly why?: string;
}

/** One route or RPC that draws numbers. */
interface Surface {
  /**
   * A fingerprint of the request. Two draws with the same key count as a retry exactly if their fingerprints are equal.
   */
  readonly what: (request: Asked) => string;
  readonly ask: (request: Asked, key: string) => Promise<Outcome>;
}

const single = ({ prefix, site }: Asked) => JSON.stringify(["one", prefix, site]);
const many = ({ prefix, site, count }: Asked) => JSON.stringify(["batch", prefix, site, count]);

/** Every route and RPC that draws with an idempotency key, each on two servers that share one state machine. */
async function surfaces(t: Test): Promise<Readonly<Record<string, Surface>>> {
  const world = new NumberingWorld();
  const backend = await domainBackend(t, world);
  for (const prefix of ["P", "Q"]) world.configured(prefix, { gapPolicy: "reuse" });
  const apps = [(await startTestServer(t, { backend })).app, (await startTestServer(t, { backend })).app] as const;
  const clients = [
    (await startGrpcTestServer(t, { backend })).client,
    (await startGrpcTestServer(t, { backend })).client,
  ] as const;
  const rest = async ({ node }: Asked, key: string, method: "GET" | "POST", url: string, payload?: object) => {
    const options = { method, url: `/api/v1${url}`, headers: { "idempotency-key": key } };
    return outcomeOf(await call(apps[node], payload === undefined ? options : { ...options, payload }));
  };
  const grpc = ({ node }: Asked) => clients[node];
  const place = (siteId: string, invoiceType: string) => ({ siteId: siteId || "s0", partitionId: "p", invoiceType });
  return {
    next: {
      what: single,
      ask: (request, key) => rest(request, key, "POST", "/next", { prefix: request.prefix, site: request.site }),
    },
    nextByGet: {
      what: single,
      ask: (request, key) => rest(request, key, "GET", `/next/${request.prefix}?site=${request.site}`),
    },
    batch: {
      what: many,
      ask: (request, key) => {
        const { prefix, site, count } = request;
        return rest(request, key, "POST", "/batch", { prefix, site, count });
      },
    },
    getNext: {
      what: single,
      ask: async (asked, idempotencyKey) => {
        const request = GetNextRequest.fromPartial({ prefix: asked.prefix, site: asked.site, idempotencyKey });
        return answered(async () => {
          const { counter, replayed } = await responseOf<GetNextResponse>((done) => grpc(asked).getNext(request, done));
          return { counters: [Number(counter)], replayed };
        });
      },
    },
    getNextBatch: {
      what: many,
      ask: async (asked, idempotencyKey) => {
        const { prefix, site, count } = asked;
        const request = GetNextBatchRequest.fromPartial({ prefix, site, count, contiguous: false, idempotencyKey });
        return answered(async () => {
          const { ranges, replayed } = await responseOf<GetNextBatchResponse>((done) =>
            grpc(asked).getNextBatch(request, done),
          );
          const counters = ranges.flatMap(({ firstCounter, lastCounter }) =>
            Array.from({ length: Number(lastCounter - firstCounter) + 1 }, (_, place) => Number(firstCounter) + place),
          );
          return { counters, replayed };
        });
      },
    },
    streamNext: {
      what: single,
      ask: (asked, idempotencyKey) =>
        new Promise((resolve, reject) => {
          const stream = grpc(asked).streamNext();
          stream.on("error", reject);
          stream.on("data", ({ answers: [answer] }) => {
            stream.end();
            const { number, failure } = answer ?? {};
            if (number !== undefined) resolve({ counters: [Number(number.counter)], replayed: number.replayed });
            else resolve({ counters: undefined, replayed: false, why: failure?.message ?? "" });
          });
          const request = GetNextRequest.fromPartial({ prefix: asked.prefix, site: asked.site, idempotencyKey });
          stream.write({ draws: [{ requestId: "r", request, timeoutMs: 0n }] });
        }),
    },
    sites: {
      what: ({ site, ...request }) => `${many({ ...request, site: site || "s0" })} on-cycle`,
      ask: (request, key) => {
        const { prefix, count, site } = request;
        return rest(request, key, "POST", "/sequence/next", { prefix, count, ...place(site, "on-cycle") });
      },
    },
    suppressed: {
      what: ({ site, ...request }) => `${many({ ...request, site: site || "s0" })} suppressed`,
      ask: (request, key) => {
        const { prefix, count, site } = request;
        return rest(request, key, "POST", "/sequence/next", { prefix, count, ...place(site, "suppressed") });
      },
    },
  };
}

function outcomeOf({ status, body, headers, text }: Answer): Outcome {
  if (status !== 200) return { counters: undefined, replayed: false, why: text };
  const {
    counter,
    sequenceNumbers,
    ranges = [],
  } = body as {
    readonly counter?: number;
    readonly sequenceNumbers?: readonly number[];
    readonly ranges?: readonly { readonly first_counter: number; readonly last_counter: number }[];
  };
  const inRanges = ranges.flatMap(({ first_counter: first, last_counter: last }) =>
    Array.from({ length: last - first + 1 }, (_, place) => first + place),
  );
  const counters = sequenceNumbers ?? (counter === undefined ? inRanges : [counter]);
  return { counters, replayed: headers["idempotency-replayed"] === "true" };
}

async function answered(draw: () => Promise<Outcome>): Promise<Outcome> {
  try {
    return await draw();
  } catch (error) {
    return { counters: undefined, replayed: false, why: (error as Error).message };
  }
}

t.test("reusing an idempotency key with a different draw request is rejected", async (t) => {
  const ways = await surfaces(t);
  const request = fc.record({
    way: fc.constantFrom(...Object.keys(ways)),
    prefix: fc.constantFrom("P", "Q"),
    count: fc.constantFrom(1, 2),
    site: fc.constantFrom("", "s1"),
    inQuotes: fc.boolean(),
    node: fc.constantFrom<0 | 1>(0, 1),
  });
  let run = 0;
  const given = new Set<string>();
  const seen = new Set<string>();
  const property = fc.asyncProperty(fc.array(request, { minLength: 2, maxLength: 8 }), async (draws) => {
    // All draws of a run share one key. In each sequence, the first must get new numbers, an identical request must get
    // the same ones again, and any other must be rejected.
    const key = `key-${run++}`;
    const firsts = new Map<string, { readonly what: string; readonly counters: readonly number[] }>();
    for (const { way, ...one } of draws) {
      const surface = ways[way];
      if (surface === undefined) throw new Error(way);
      const what = surface.what(one);
      const { counters, replayed, why } = await surface.ask(one, one.inQuotes ? `"${key}"` : key);
      const first = firsts.get(one.prefix);
      if (first === undefined) {
        if (counters === undefined || replayed) throw new Error(`${way} did not draw: ${why}`);
        for (const counter of counters) {
          const number = `${one.prefix} ${counter}`;
          if (given.has(number)) throw new Error(`${number} was given out twice`);
          given.add(number);
        }
        firsts.set(one.prefix, { what, counters });
      } else if (what === first.what) {
        if (!replayed || String(counters) !== String(first.counters)) throw new Error(`${way} drew again: ${why}`);
        seen.add("repeated");
      } else {
        if (counters !== undefined) throw new Error(`${way} took ${what} for ${first.what}`);
        seen.add("refused");
      }
    }
  });
  await fc.assert(property, { numRuns: 60 });
  t.same([...seen].sort(), ["refused", "repeated"]);
});
