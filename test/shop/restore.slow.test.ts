import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { ADMIN_KEY } from "../cluster/harness/real-cluster.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { folio } from "../tools/cli/harness/command-line.js";
import { soloNode } from "../tools/cli/harness/single-node.js";
import { SHOP_SETTINGS, shopAt, startShopNode } from "./shop-node.js";

const HELD = { hold_seconds: 900 };
const PAID = { status: "confirmed" };

t.test("after a restore that skips no ids, the manual's steps settle every lost call", async (t) => {
  const folder = temporaryFolder(t);
  const [backup, list] = [join(folder, "folio.backup"), join(folder, "lost.csv")];
  const old = await startShopNode(t);
  await old.place("sold");
  await old.place("replaced", HELD);
  await old.place("kept", HELD);
  await old.run("backup", backup);
  await old.call("PUT /orders/2", PAID);
  await old.call("PUT /orders/3", PAID);
  await old.credit(1, "return");
  t.match(await old.place("lost"), { data: { id: 4, invoice_number: "N-5" } });
  await old.cluster.stop();

  for (const output of ["json", "table"]) {
    const options = `--node-id 1 --address 127.0.0.1:7170 --safety-distance 100 --id-distance 0 -o ${output}`.split(
      " ",
    );
    const { stdout } = await folio(["restore", backup, "--data-dir", join(folder, output), ...options]);
    t.equal(stdout.match(/ids are given out again, from order 4 and user 2.*second invoice/g)?.length, 1, output);
  }
  const { node, restPort } = await soloNode(join(folder, "json"), 1, ADMIN_KEY, SHOP_SETTINGS);
  t.teardown(() => node.stop(1000));
  const { call, place, credit, settle, run } = shopAt(`http://127.0.0.1:${restPort}`);
  const retire = async (id: number) => {
    t.match(await call(`PUT /orders/${id}`, { status: "cancelled" }), { status: 200 });
    await call(`DELETE /orders/${id}`);
  };

  t.match(await place("placeholder", HELD), { data: { id: 4, invoice_number: "" } });
  await retire(4);
  await writeFile(list, "number,document_ref\nN-2,replaced\nN-3,kept\nN-4,sold credit 1\nN-5,lost\n");
  t.match(await run("import --write --reason lost INV", list), { code: 0 });
  t.match(await run("end-skipping --reason imported"), { code: 0 });

  const lostCalls = {
    "N-2": () => call("PUT /orders/2", PAID),
    "N-4": () => credit(1, "return"),
    "N-5": () => place("lost"),
  };
  for (const [number, repeat] of Object.entries(lostCalls)) {
    t.match(await repeat(), { status: 409, error: { message: `void ${number} and repeat this call` } });
    await settle("void", number);
    const { data } = await repeat();
    t.match(data.number ?? data.invoice_number, /^N-10\d$/, `${number} has a replacement`);
  }
  t.match(await call("PUT /orders/4", { status: "cancelled" }), { status: 404 }, "a lost id names no other order");
  await retire(3);
  t.match(await call("PUT /orders/3", PAID), { status: 404 }, "a late payment draws no second number");
  t.match(await call("GET /numbers?full_number=N-3"), { numbers: [{ state: "issued" }] }, "the original is kept");
});

t.test("an order whose key is another application's document has a way out", async (t) => {
  const { call, place } = await startShopNode(t);
  for (const count of [1, 2]) {
    const key = `document ${count}`;
    const { full_numbers: numbers } = await call("POST /batch", { prefix: "INV", count, document_ref: key });
    t.match(await place(key), { status: 409, error: { message: "use another idempotency key" } });
    const { id } = (await place(key, HELD)).data;
    const message = new RegExp(`${numbers[0]}.*don't void it: cancel order ${id} and then confirm it`);
    t.match(await call(`PUT /orders/${id}`, PAID), { status: 409, error: { message } });
    await call(`PUT /orders/${id}`, { status: "cancelled" });
    t.match(await call(`PUT /orders/${id}`, PAID), { status: 200 });
    t.match(await call(`GET /numbers?full_number=${numbers[0]}`), { numbers: [{ state: "issued" }] });
  }
});

t.test("a sequence that the shop draws from can't resume as complete", async (t) => {
  const folder = temporaryFolder(t);
  const [backup, list] = [join(folder, "folio.backup"), join(folder, "list.csv")];
  const old = await startShopNode(t);
  await old.place("sold");
  await old.run("backup", backup);
  await old.cluster.stop();
  const rows = ["full_number,document_date,document_ref,status,sequence,tenant", "N-1,,sold,valid,INV,"];
  await writeFile(list, `${rows.join("\n")}\n`);

  const setups = {
    "the node's settings name it": { ...SHOP_SETTINGS, ORDERS_INVOICE_SEQUENCE: "OTHER" },
    "its trail has the shop's draws": {},
  };
  for (const [place, [why, settings]] of Object.entries(setups).entries()) {
    const dataDir = join(folder, `node-${place}`);
    const options = "--node-id 1 --address 127.0.0.1:7170 --safety-distance 100".split(" ");
    t.has(await folio(["restore", backup, "--data-dir", dataDir, ...options]), { code: 0 });
    const { node, restPort } = await soloNode(dataDir, 1, ADMIN_KEY, settings);
    const { call, run } = shopAt(`http://127.0.0.1:${restPort}`);
    const prefix = place === 0 ? "OTHER" : "INV";
    if (place === 0) t.has(await run("config set OTHER --template O-{SEQ}"), { code: 0 });
    const refusal = `${prefix} can't be complete, because the shop draws from it`;
    t.match(await run(`finish-restore --yes --complete ${prefix}`, list), { code: 4, stdout: refusal }, why);
    const resumed = await call("POST /cluster/resume-sequence", { prefix, complete: true, reason: "sure" });
    t.match(resumed, { detail: refusal }, why);
    t.match(await call(`GET /status/${prefix}`), { paused: true });
    t.has(await run("finish-restore --yes", list), { code: 0 });
    await node.stop(1000);
  }
});
