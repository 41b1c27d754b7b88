import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { build } from "esbuild";
import t, { type Test } from "tap";
import { FolioError } from "../../src/client/error.js";
import { FolioClient } from "../../src/client/fetch.js";
import { FolioClient as GrpcClient } from "../../src/client/folio-client.js";
import { PlainCalls } from "../../src/client/generated/calls.js";
import { FolioOrders } from "../../src/shop/client/folio-orders.js";
import { ADMIN_KEY, inProcessCluster } from "../cluster/harness/real-cluster.js";
import { folio as command } from "../tools/cli/harness/command-line.js";

type Client = Omit<FolioClient, never>;

/**
 * A call, which gets the results of the steps before it, and some fields of its `comparable` result or error. Without
 * them, a step would pass if both clients failed in the same way.
 */
type Step = readonly [call: (folio: Client, results: readonly never[]) => Promise<unknown>, expected: unknown];

const reason = "a & b = ü";
const invalid = (field: string) => ({ code: "VALIDATION_ERROR", field });

/** Steps that make every client call, covering the options and results that REST and gRPC represent differently. */
function script(prefix: string): Step[] {
  const today = new Date().toISOString().slice(0, 10);
  return [...numberSteps(prefix, today), ...bookkeepingSteps(prefix, today.slice(0, 7))];
}

function numberSteps(prefix: string, documentDate: string): Step[] {
  return [
    [(folio) => folio.reserve(prefix, { ttlSeconds: 600, count: 3 }), { count: 3, counter: 1 }],
    [
      (folio, [reservation]) => folio.confirm(Object(reservation).reservationId, { counter: 1, documentRef: "a/b?c" }),
      { state: "confirmed", count: 1 },
    ],
    [(folio, [reservation]) => folio.release(Object(reservation).reservationId), { state: "released", count: 2 }],
    [(folio) => folio.reserve(prefix, { ttlSeconds: 600, binding: "late" }), { binding: "late" }],
    [
      (folio) => folio.updateConfig(prefix, { description: "x", padding: 7, maximum: 50_000 }, { expectedVersion: 1 }),
      { version: 2, maximum: 50_000 },
    ],
    [
      (folio) => folio.updateConfig(prefix, { description: "" }, { expectedVersion: 1 }),
      { code: "PRECONDITION_FAILED", field: "config.version" },
    ],
    [
      (folio) => folio.updateConfig(prefix, { description: "", daysAhead: 0, chronological: false }),
      { version: 3, description: "" },
    ],
    [(folio) => folio.updateConfig(prefix, { padding: 999 }), invalid("config.padding")],
    [(folio) => folio.updateConfig(prefix, { timeZone: "Mars/Olympus" }), invalid("config.time_zone")],
    [
      (folio) => folio.next(prefix, { documentRef: "d", documentDate, site: "B1", clientId: "erp", requestId: "r" }),
      { counter: 4, replayed: false },
    ],
    [(folio) => folio.next(prefix, { documentRef: "d", documentDate, site: "B1" }), { counter: 4, replayed: true }],
    [(folio) => folio.next(prefix, { idempotencyKey: "clé" }), invalid("idempotency_key")],
    [(folio) => folio.next(prefix, { idempotencyKey: "a\nb" }), invalid("idempotency_key")],
    [
      (folio) => folio.nextBatch(prefix, 2, { documentRef: "batch", contiguous: false }),
      { firstCounter: 5, lastCounter: 6 },
    ],
    [(folio) => folio.nextBatch(prefix, 10_001, { idempotencyKey: "large" }), { count: 10_001, fullNumbers: [] }],
    [(folio) => folio.void({ prefix, counter: 5 }, { reason }), { state: "void" }],
    [(folio) => folio.release({ prefix, counter: 6 }, { reason }), { state: "released" }],
    [(folio) => folio.confirm("nonsense"), invalid("reservation_id")],
    [
      (folio) => folio.confirmBatch([{ prefix, fullNumber: `${prefix}000001` }], { clientId: "erp" }),
      [{ state: "confirmed", replayed: true }],
    ],
    [
      (folio) => folio.confirmBatch([{ prefix, fullNumber: `${prefix}0000005`, messageId: "1-0" }]),
      { code: "CONFLICT", field: "numbers/0" },
    ],
    [
      (folio) => folio.numberDocuments(prefix, [{ documentRef: "e" }, { documentRef: "d", documentDate, site: "B1" }]),
      [{ counter: 10_008 }, { counter: 4, replayed: true }],
    ],
    [
      (folio) => folio.numberDocuments(prefix, [{ documentRef: "f" }, { documentRef: "d" }], { clientId: "erp" }),
      { code: "IDEMPOTENCY_MISMATCH", field: "documents/1" },
    ],
    [(folio) => folio.releaseBatch([{ prefix, fullNumber: `${prefix}0000007` }], { reason }), [{ state: "released" }]],
    [(folio) => folio.voidBatch([{ prefix, fullNumber: `${prefix}0000008` }], { reason }), [{ state: "void" }]],
    [(folio) => folio.find(prefix, "a/b?c"), { firstCounter: 1, state: "confirmed" }],
    [(folio) => folio.find(prefix, "none"), undefined],
    [
      (folio) => folio.correctDate(prefix, documentDate, { documentRef: "d", reason }),
      { documentDate, changed: false },
    ],
    [(folio) => folio.explain(prefix, { reason }), { messageId: "string" }],
    [
      (folio) => folio.giveUpImport(prefix, `${prefix}000009`, { reason }),
      { code: "NOT_FOUND", field: "last_full_number" },
    ],
    [(folio) => folio.endSkipping({ reason }), { wasSkipping: false }],
    [(folio) => folio.reset(prefix, 20_000, { reason }), { oldValue: 10_009, newValue: 20_000 }],
    [
      (folio) => folio.explainGap(prefix, { reason, firstCounter: 10_010, lastCounter: 20_000 }),
      { messageId: "string" },
    ],
    [(folio) => folio.explainGap(prefix, { reason, firstCounter: 1 }), { code: "NOT_FOUND", field: "first_counter" }],
    [(folio) => folio.reset(prefix, 1, { reason, period: "never" }), invalid("scope.period")],
  ];
}

/** The steps that follow `numberSteps`, and depend on its numbers. */
function bookkeepingSteps(prefix: string, month: string): Step[] {
  return [
    [(folio) => folio.gaps(prefix, { limit: 2 }), { gaps: [{ state: "released" }, { state: "void" }] }],
    [(folio) => folio.gaps(prefix, { state: "skipped" }), { gaps: [{ firstCounter: 10_010, reason }] }],
    [
      (folio) => folio.unconfirmed(prefix, { drawnBefore: "2999-01-01T00:00:00+01:00" }),
      { numbers: [4, 9, 10_008, 10_009].map((firstCounter) => ({ firstCounter })) },
    ],
    [(folio) => folio.validate(prefix, { issuedTwice: true }), { valid: true }],
    [(folio) => folio.status(prefix), { currentCounter: 20_000 }],
    [(folio) => folio.status(prefix, { consistency: "local" }), { currentCounter: 20_000 }],
    [(folio) => folio.status(""), invalid("prefix")],
    [(folio) => folio.getConfig(prefix), { version: 3 }],
    [(folio) => folio.getConfig("NONE"), undefined],
    [(folio) => folio.closePeriod(prefix, month, { mode: "soft", reason }), { period: month, mode: "soft" }],
    [(folio) => folio.closings(prefix), [{ mode: "soft" }]],
    [(folio) => folio.audit({ prefix, fromTime: "2020-01-01T00:00:00Z" }), { records: Array(19).fill({ prefix }) }],
    [(folio) => folio.audit({ newestFirst: true, limit: 1 }), { records: [{ kind: "periodClosed" }] }],
    [(folio) => folio.checkpoints({ prefix }), { checkpoints: [{ prefix }] }],
    [(folio) => folio.health(), { serving: true }],
    [(folio) => folio.updateConfig("SHARED", { perTenant: true }), { perTenant: true }],
    [(folio) => folio.addTenant("acme"), { created: ["acme:SHARED"] }],
    [(folio) => folio.addTenant("a:b"), invalid("tenant")],
    [(folio) => folio.suspendTenant("acme", { reason }), { suspended: true, changed: true }],
    [(folio) => folio.resumeTenant("acne", { reason }), { changed: false }],
    [(folio) => folio.tenants({ search: "ac", limit: 1 }), { tenants: [{ tenant: "acme", suspended: true }] }],
    [(folio) => folio.gaps("*", { limit: 1 }), { gaps: [{ prefix, firstCounter: 2 }] }],
    [(folio) => folio.deleteSequence("acme:SHARED", { reason }), { issued: 0 }],
    [(folio) => folio.addTenant("acme"), { code: "CONFLICT", field: "restart_deleted" }],
    [(folio) => folio.addTenant("acme", { restartDeleted: true }), { restarted: ["acme:SHARED"] }],
    [(folio) => folio.updateConfig("plan", {}), { version: 1 }],
    [
      (folio) => folio.importNumbers("plan", [{ fullNumber: "plan000004", count: 2, documentRef: "" }], { reason }),
      { takenOver: 2 },
    ],
    [(folio) => folio.deleteSequence("plan", { reason, force: true, expectedVersion: 1 }), { issued: 2 }],
  ];
}

/** Fields whose values differ between two clusters that ran the same calls, such as ids and times. */
const VARYING =
  /(Id|_id|At|Index|_index|^time|since|[gG]enerated|link|signature|publicKey|cursor|^next|term|reservation)$/;

function comparable(value: unknown, name = ""): unknown {
  if (value instanceof FolioError) return { code: value.code, field: value.field };
  if (Array.isArray(value)) return value.map((item) => comparable(item));
  if (typeof value !== "object" || value === null) return value && VARYING.test(name) ? typeof value : value;
  const present = Object.entries(value).filter(([, inner]) => inner !== undefined);
  return Object.fromEntries(present.map(([field, inner]) => [field, comparable(inner, field)]));
}

t.test("every call returns the same result over REST as over gRPC", async (t) => {
  const clusters = await Promise.all([inProcessCluster(t, { nodes: 1 }), inProcessCluster(t, { nodes: 1 })]);
  const grpc = new GrpcClient({ addresses: [clusters[0].grpc(1)], apiKey: ADMIN_KEY });
  t.teardown(() => grpc.close());
  // Use the published bundle, so that every call also runs in the code that users get.
  const published: { FolioClient: typeof FolioClient } = await import(import.meta.resolve("folio-numbers/fetch"));
  const rest = new published.FolioClient({ addresses: [clusters[1].rest(1)], apiKey: ADMIN_KEY });
  const steps = script("INV");
  const calls = Object.getOwnPropertyNames(PlainCalls.prototype).filter((name) => name !== "constructor");
  t.same(
    calls.filter((name) => !String(steps).includes(`folio.${name}(`)),
    [],
    "the script makes every call",
  );
  const results: [never[], never[]] = [[], []];
  for (const [step, expected] of steps) {
    for (const [index, folio] of [grpc, rest].entries()) {
      const clientResults = results[index] as never[];
      clientResults.push((await step(folio, clientResults).catch((error: unknown) => error)) as never);
    }
    const [overGrpc, overRest] = results.map((ofClient) => comparable(ofClient.at(-1)));
    t.hasStrict({ outcome: overGrpc }, { outcome: expected }, `the outcome of ${step}`);
    t.strictSame(overRest, overGrpc, String(step));
  }
});

t.test("both clients return a change's warnings, and accept that result as the next change", async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1 });
  const grpc = new GrpcClient({ addresses: [cluster.grpc(1)], apiKey: ADMIN_KEY });
  t.teardown(() => grpc.close());
  const rest = new FolioClient({ addresses: [cluster.rest(1)], apiKey: ADMIN_KEY });
  for (const [prefix, folio] of Object.entries({ G: grpc, R: rest })) {
    await folio.next(prefix);
    await folio.deleteSequence(prefix, { reason: "a trial", force: true });
    const config = await folio.updateConfig(prefix, {
      template: "{PREFIX}{YYYY}-{SEQ}",
      resetRule: "yearly",
      start: 4711,
    });
    t.match(config.warning, /^. was deleted, and can repeat its earlier numbers; it restarts yearly at 4711/);
    await folio.updateConfig(prefix, { ...config, start: 1 });
    t.equal((await folio.updateConfig(prefix, { description: "invoices" })).warning, "");
  }
});

t.test("creating a client per request doesn't exhaust the cluster's idempotency key storage", async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1, env: { IDEMPOTENCY_KEYS_MAX: "5" } });
  const connect = () => new FolioClient({ addresses: [cluster.rest(1)] });
  for (let count = 0; count < 20; count++) {
    await connect().next("INV");
    await connect().next("INV", { documentRef: `document ${count}` });
  }
  t.equal((await connect().status("INV")).currentCounter, 40);
});

t.test(
  "a document reference such as `order-17-null` is accepted, with a warning from the client and from doctor",
  async (t) => {
    const warnings = t.capture(console, "warn", () => undefined);
    const cluster = await inProcessCluster(t, { nodes: 1 });
    const folio = new FolioClient({ addresses: [cluster.rest(1)] });
    const doctor = async () => (await command(["doctor", "--server", cluster.rest(1)])).stdout;
    await folio.next("INV", { documentRef: "nullable-1" });
    t.notMatch(await doctor(), "document_ref ends in");
    for (const _ of [1, 2]) t.match(await folio.next("INV", { documentRef: "order-17-null" }), { counter: 2 });
    t.match(warnings.args(), { length: 1, 0: [/documentRef ends in "null"/] });
    t.match(await doctor(), /sequence INV.*a document_ref ends in/s);
    t.match(await command(["next", "INV", "--server", cluster.grpc(1)]), { code: 6, stderr: /this is the gRPC port/ });
  },
);

/** A server that gives every request the same response. */
async function serverOf(t: Test, status: number, body: object | string, type = "application/json") {
  const requests: string[] = [];
  const server = createServer((request, response) => {
    requests.push(String(request.url));
    response
      .writeHead(status, { connection: "close", "content-type": type })
      .end(typeof body === "string" ? body : JSON.stringify(body));
  });
  t.teardown(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests };
}

t.test("a 404 from a proxy isn't interpreted as the document having no number", async (t) => {
  const { url } = await serverOf(t, 404, { message: "no such route" });
  await t.rejects(new FolioClient({ addresses: [url] }).find("INV", "a"), { code: "NOT_FOUND" });
});

t.test("when no node is reached, the advice depends on why the fetch failed", async (t) => {
  const cases = [
    [{ code: "ECONNREFUSED" }, /^No Folio node answers at .*folio-numbers cluster/],
    [{ code: "CERT_HAS_EXPIRED", message: "expired" }, /^A certificate was rejected\.\n.*not trusted: expired/],
    [{ message: "wrong version number" }, /^No Folio node answers at \S+\n.*does not use TLS/],
    [{ message: "Expected HTTP/", data: "\0\0" }, /^No Folio node answers at \S+\n.*the gRPC port/],
  ] as const;
  const { url } = await serverOf(t, 200, {});
  for (const [cause, message] of cases) {
    const fetch = () => Promise.reject(new TypeError("fetch failed", { cause }));
    const folio = new FolioClient({ addresses: [url], fetch, retry: { attemptsMax: 1 } });
    await t.rejects(folio.next("INV"), { code: "NOT_EXECUTED", message });
  }
});

const GATEWAY_REPLIES = [
  ['{"message":"ok"}', "application/json"],
  ['{"success":true,"status":"ok"}', "application/json"],
  ['{"login_url":"/sso","next":"/"}', "application/json"],
  ["[]", "application/json"],
  ["null", "application/json"],
  ["<html>Sign in</html>", "text/html; charset=utf-8"],
  ["", ""],
] as const;

t.test("no call mistakes a gateway's own 200 for Folio's response", async (t) => {
  const wrong: string[] = [];
  for (const [body, type] of [...GATEWAY_REPLIES, ['{"accepted":true,"id":7}', "application/json"]]) {
    let isWrite = false;
    const fetch = async (_url: unknown, { method = "GET" }: RequestInit = {}) => {
      isWrite = method !== "GET";
      return new Response(body, { headers: { "content-type": type } });
    };
    const folio = new FolioClient({ addresses: ["https://gateway/folio"], fetch, retry: { attemptsMax: 1 } });
    // Skip the steps that the client rejects before sending: a key with a line break, and an empty prefix.
    for (const [step] of script("INV").filter(([one]) => !/a\\nb|status\(""/.test(String(one)))) {
      const { code, message } = Object(await step(folio, [{ reservationId: "r" }] as never[]).catch((error) => error));
      const expected = isWrite ? "OUTCOME_UNKNOWN" : "NOT_EXECUTED";
      if (code !== expected || !/not Folio's/.test(message)) wrong.push(`${step} with ${body}: ${code} ${message}`);
    }
  }
  t.same(wrong, []);
});

t.test("the command line and FolioOrders don't mistake a gateway's own 200 for success", async (t) => {
  for (const [body, type] of GATEWAY_REPLIES) {
    const { url } = await serverOf(t, 200, body, type);
    const commands = { "next INV": 7, "stock allot s1 A 5": 7, "keys revoke erp": 7, "status INV": 6, "export INV": 6 };
    for (const [line, code] of Object.entries(commands)) {
      const limit = line.startsWith("stock") ? [] : ["--deadline", "100"];
      t.match(
        await command([...line.split(" "), "--server", url, ...limit]),
        { code, stdout: /^$/ },
        `${line}: ${body}`,
      );
    }
    const orders = new FolioOrders({ servers: [url], retry: { attemptsMax: 1 } });
    await t.rejects(orders.addUser({ email: "a@example.com", name: "A", age: 30 }), { code: "OUTCOME_UNKNOWN" });
  }
});

t.test("an address may have a path and surrounding spaces", async (t) => {
  const urls: string[] = [];
  const fetch = async (url: unknown) => Response.json({ full_number: urls.push(String(url)), ready: true });
  for (const address of ["https://gateway/numbers", " https://gateway/numbers/ "]) {
    const folio = new FolioClient({ addresses: [address], fetch });
    await folio.next("INV");
    await folio.health();
    t.same(urls.splice(0), ["https://gateway/numbers/api/v1/next", "https://gateway/numbers/health"]);
  }
  for (const address of [" ", "https://gateway/folio?a=1", "https://gateway/api/v1/", "grpc://node:9090"]) {
    t.throws(
      () => new FolioClient({ addresses: [address] }),
      { code: "VALIDATION_ERROR", field: "addresses" },
      address,
    );
  }
});

t.test("a gateway's path may look like one of Folio's routes", async (t) => {
  const fetch = async () => Response.json({ ready: true });
  const folio = new FolioClient({ addresses: ["https://gateway/api/v1/numbers"], fetch });
  t.match(await folio.health(), { serving: true });
});

t.test("an address with a wrong path is an error, not a lookup that found no number", async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1 });
  const folio = new FolioClient({ addresses: [`${cluster.rest(1)}/api`] });
  await t.rejects(folio.find("INV", "a"), { code: "NOT_FOUND", message: /no route/ });
});

t.test("a 503 that didn't come from Folio is reported as an unknown outcome", async (t) => {
  const { url, requests } = await serverOf(t, 503, { code: "unavailable", message: "the deadline passed" });
  await t.rejects(new FolioClient({ addresses: [url] }).reset("INV", 1, { reason: "a" }), { code: "OUTCOME_UNKNOWN" });
  t.equal(requests.length, 1);
  t.match(await command(["stock", "allot", "s1", "A", "5", "--server", url]), {
    code: 7,
    stderr: /may have been made/,
  });
  t.match(await command(["stock", "allotments", "--server", url]), { code: 6 });
});

t.test(
  "the fetch client rejects a TLS option that it can't apply, and warns about other unknown options",
  async (t) => {
    const warnings = t.capture(console, "warn", () => undefined);
    for (const Client of [FolioClient, GrpcClient]) {
      const open = (options: object) => new Client({ addresses: ["127.0.0.1:1"], ...options }).close();
      t.throws(() => open({ ssl: true }), { code: "VALIDATION_ERROR", field: "ssl" });
      open({ apikey: "secret" });
    }
    t.throws(() => new FolioClient({ addresses: ["127.0.0.1:1"], ...Object({ tls: true }) }), {
      code: "VALIDATION_ERROR",
      field: "tls",
    });
    t.same(warnings.args(), [["folio-numbers: apikey is not a known option, and is ignored. Did you mean apiKey?"]]);
    new GrpcClient({ addresses: ["127.0.0.1:1"], tls: true, ...Object({ ssl: true }) }).close();
  },
);

t.test("the fetch client bundles for a browser in at most 15 kB gzipped, or 18 kB with transactions", async (t) => {
  const entry = fileURLToPath(import.meta.resolve("folio-numbers/fetch"));
  const limits = { "{ FolioClient, FolioError }": 15_000, "*": 18_000 };
  for (const [names, bytesMax] of Object.entries(limits)) {
    const stdin = { contents: `export ${names} from ${JSON.stringify(entry)};`, resolveDir: dirname(entry) };
    const { outputFiles } = await build({ stdin, bundle: true, minify: true, write: false, format: "esm" });
    const { text = "" } = outputFiles[0] ?? {};
    const { length } = gzipSync(text);
    t.ok(length <= bytesMax, `${names}: ${length} bytes`);
    t.notOk(/\b(process|Buffer|require)\b|"node:/.test(text), "the bundle uses no Node APIs");
  }
});
