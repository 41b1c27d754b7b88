import t from "tap";
import { ADMIN_KEY, DEFAULT_CREATION, defineSequences, inProcessCluster } from "../cluster/harness/real-cluster.js";
import { fetch } from "../cluster/harness/wait.js";
import { openClient } from "../support/client.js";
import { yearsAgo } from "../support/clock.js";
import { folio as commandLine } from "../tools/cli/harness/command-line.js";
import { FORMAT } from "./afterwards/books.js";

// The examples of docs/reference/documents.md, with last year in place of 2026.

const YEAR = yearsAgo(1);
const DATE = `${YEAR}-12-30`;
const UUID = "0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10";

t.test("the reference's examples of retries and reuse hold", async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1, env: DEFAULT_CREATION });
  await defineSequences(cluster, "CN");
  const folio = openClient(t, { addresses: [cluster.grpc(1)], apiKey: ADMIN_KEY });
  const post = async (path: string, body: object, more: Record<string, string> = {}) => {
    const headers = { "Content-Type": "application/json", "X-API-Key": ADMIN_KEY, ...more };
    const response = await fetch(`${cluster.rest(1)}/api/v1/${path}`, {
      method: "POST",
      headers,
      body: JSON.stringify(body),
    });
    return { ...((await response.json()) as Record<string, unknown>), status: response.status } as Record<
      string,
      unknown
    >;
  };
  const open = async (prefix: string, settings = {}) => {
    await folio.updateConfig(prefix, { ...FORMAT, ...settings });
    return {
      draw: (fields = {}, headers = {}) => post("next", { prefix, document_date: DATE, ...fields }, headers),
      release: (counter: number) => post("release", { prefix, counter, period: String(YEAR), reason: "unused" }),
    };
  };

  await t.test("a document keeps its number and date, and a key stands for one request", async (t) => {
    const { draw, release } = await open("INV");
    const [document, key] = [{ document_ref: "order-17" }, { "Idempotency-Key": "first" }];
    t.has(await draw(document, key), { counter: 1, dated: DATE });
    t.notOk("document_date" in (await draw(document)));
    const later = { ...document, document_date: `${YEAR + 1}-01-01` };
    t.has(await draw(later), { full_number: `INV${YEAR}-0001`, dated: DATE, document_date: DATE });
    t.has(await draw(later, key), { status: 422 }, "the key decides first");
    t.has(await draw({ ...document, site: "SG" }), { status: 422 });
    t.has(await draw({ prefix: "CN" }, key), { status: 200, prefix: "CN" });
    await release(1);
    t.has(await draw(document, key), { counter: 2 });
  });

  await t.test("letter case only doesn't matter in a UUID", async (t) => {
    const { draw } = await open("IDS");
    for (const [one, other, isSame] of [
      ["order-17", "order-17 ", true],
      ["caf\u00e9-1", "cafe\u0301-1", true],
      ["order-17", "ORDER-17", false],
      [UUID, UUID.toUpperCase(), true],
      [`invoice-${UUID}`, `invoice-${UUID.toUpperCase()}`, false],
    ]) {
      const [first, second] = [await draw({ document_ref: one }), await draw({ document_ref: other })];
      t.equal(first["counter"] === second["counter"], isSame, String(other));
    }
  });

  await t.test("a batch can't be retried while only part of it is released", async (t) => {
    const { release } = await open("RUN");
    const run = () => folio.nextBatch("RUN", 3, { documentRef: "run-7", documentDate: DATE });
    await run();
    await release(2);
    await t.rejects(run(), { code: "CONFLICT" });
    t.equal((await folio.find("RUN", "run-7"))?.fullNumbers.length, 3);
    for (const counter of [1, 3]) await release(counter);
    t.equal((await run()).fullNumbers[0], `RUN${YEAR}-0004`);
  });

  await t.test("reuse takes the lowest number, but not if contiguous or in a closed month", async (t) => {
    const { draw, release } = await open("AGAIN", { gapPolicy: "reuse" });
    await folio.nextBatch("AGAIN", 5, { documentDate: DATE });
    for (const counter of [4, 2]) await release(counter);
    const contiguous = await folio.nextBatch("AGAIN", 2, { documentDate: DATE, contiguous: true });
    t.same(contiguous.fullNumbers, [`AGAIN${YEAR}-0006`, `AGAIN${YEAR}-0007`]);
    t.has(await draw(), { counter: 2 });
    const close = ["close", "AGAIN", `${YEAR}-12`, "--yes", "--folder", t.testdir()];
    t.has(await commandLine(close, { FOLIO_SERVER: cluster.rest(1), FOLIO_API_KEY: ADMIN_KEY }), { code: 0 });
    t.has(await draw({ document_date: `${YEAR}-11-30` }), { counter: 8 });
  });

  await t.test("a chronological sequence only reuses a number if the dates stay in order", async (t) => {
    for (const [prefix, day, counter] of [
      ["SAME", "03", 2],
      ["LATER", "05", 4],
    ] as const) {
      const { draw, release } = await open(prefix, { gapPolicy: "reuse", chronological: true });
      await folio.nextBatch(prefix, 3, { documentDate: `${YEAR}-05-03` });
      await release(2);
      t.has(await draw({ document_date: `${YEAR}-05-${day}` }), { counter });
    }
  });
});
