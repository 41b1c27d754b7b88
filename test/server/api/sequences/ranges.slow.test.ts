import { Metadata } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import {
  UpdateConfigRequest,
  type UpdateConfigResponse,
} from "../../../../src/generated/sequentialid/sequential_id.js";
import { parseSequences } from "../../../../src/server/node/bootstrap/sequences-file.js";
import { NumberingWorld } from "../../../sequence/world.js";
import { domainBackend } from "../harness/domain-backend.js";
import { responseOf, startTestServer as startGrpcTestServer } from "../harness/grpc.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

const FIRST = { start: 101, maximum: 102, valid_from: "", valid_until: "" };
const SECOND = { start: 501, maximum: 600, valid_from: "2020-01-01", valid_until: "2099-12-31" };

async function serve(t: Test) {
  const world = new NumberingWorld();
  const backend = await domainBackend(t, world);
  const { app } = await startTestServer(t, { backend });
  const send = async (path: string, payload?: object) => {
    const method = payload === undefined ? "GET" : "POST";
    return (await call(app, { method, url: `/api/v1${path}`, headers: ADMIN, ...(payload && { payload }) })).body;
  };
  return { world, backend, send };
}

t.test("ranges are set, planned and audited over REST under their public names", async (t) => {
  const { send } = await serve(t);
  const ranges = [FIRST, SECOND];
  t.match(await send("/config/FE", { ranges: [{ start: 101, maximum: 102 }, SECOND] }), {
    start: 101,
    maximum: 600,
    ranges,
  });
  t.match(await send("/config/FE", { start: 101, maximum: 600, valid_from: "", valid_until: "" }), {
    version: 1,
    ranges,
  });
  t.match(await send("/config/FE", { maximum: 700 }), { errors: [{ field: "maximum" }], detail: /change ranges/ });
  t.match(await send("/config/FE", { ranges: [{ start: 1 }] }), { errors: [{ field: "ranges.0.maximum" }] });
  t.match(await send("/sequences/plan", { sequences: [{ prefix: "FE", ranges }] }), { sequences: [{ changes: [] }] });
  t.match(await send("/batch", { prefix: "FE", count: 2 }), { last_counter: 102 });
  t.match(await send("/next", { prefix: "FE" }), { counter: 501 });
  const between = { first_counter: 103, last_counter: 500 };
  t.match(await send("/audit/FE"), {
    records: [{ change: { ranges } }, {}, { skipped: between, not_granted: [between] }],
  });
  t.match(await send("/gaps/FE"), { gaps: [] });
  t.match(await send("/status/FE"), { remaining: 99 });
  await send("/batch", { prefix: "FE", count: 95 });
  t.match(await send("/warnings"), { warnings: [{ remaining: 4, remedy: /folio config add-range FE FIRST LAST/ }] });
});

t.test("a used-up range gets a warning while the next one isn't valid yet", async (t) => {
  const { send } = await serve(t);
  const later = { start: 501, maximum: 600, valid_from: "2099-01-01" };
  await send("/config/FE", { ranges: [{ start: 101, maximum: 101 }, later] });
  await send("/next", { prefix: "FE" });
  t.match(await send("/next", { prefix: "FE" }), { code: "CONFLICT" });
  t.match(await send("/warnings"), { warnings: [{ remaining: 0, problem: /only valid from 2099-01-01, so draws/ }] });
  await send("/config/FE", { ranges: [{ start: 201, maximum: 300 }, later] });
  t.match(await send("/next", { prefix: "FE" }), { counter: 201 }, "the remedy works");
});

t.test("a definition with 1 000 ranges fits into one request", async (t) => {
  const { send } = await serve(t);
  const ranges = Array.from({ length: 1000 }, (_, index) => ({
    ...SECOND,
    start: 9e15 + index,
    maximum: 9e15 + index,
  }));
  t.match(await send("/config/FE", { ranges }), { maximum: 9e15 + 999 });
});

t.test("over gRPC, an absent list keeps the ranges and an empty one removes them", async (t) => {
  const { backend } = await serve(t);
  const { client } = await startGrpcTestServer(t, { backend });
  const metadata = new Metadata();
  metadata.set("x-api-key", "admin-key");
  const update = async (config: object) => {
    const request = UpdateConfigRequest.fromPartial({ config: { prefix: "FE", ...config } });
    return (await responseOf<UpdateConfigResponse>((done) => client.updateConfig(request, metadata, done))).config;
  };
  const ranges = { items: [{ start: 0n, maximum: 9n, validFrom: "", validUntil: "2099-12-31" }] };
  t.same((await update({ ranges }))?.ranges, ranges);
  t.same((await update({ initialValue: 0n, maxValue: 9n, description: "Invoices" }))?.ranges, ranges);
  t.equal((await update({ ranges: { items: [] } }))?.ranges, undefined);
});

t.test("a sequences file lists ranges, and an error in one names the list's line", async (t) => {
  const file = (range: string) => `sequences:\n  FE:\n    padding_length: 3\n    ranges:\n      - ${range}\n`;
  const [sequence] = parseSequences(file("{ start: 501, maximum: 600, valid_until: 2027-06-30 }")).sequences;
  t.same(sequence?.change.ranges, [{ start: 501, maximum: 600, validFrom: "", validUntil: "2027-06-30" }]);
  t.throws(() => parseSequences(file("{ start: 501, maximum: many }")), /^line 4: FE: ranges.0.maximum/);
});

t.test("warnings count only the numbers before a range that isn't valid yet", async (t) => {
  const { send } = await serve(t);
  const later = [
    { start: 501, maximum: 600, valid_from: "2099-01-01" },
    { start: 701, maximum: 800 },
  ];
  await send("/config/FE", { ranges: [{ start: 1, maximum: 100 }, ...later] });
  await send("/config/UNUSED", { ranges: later });
  t.equal((await send("/batch", { prefix: "FE", count: 50 }))["remaining"], undefined);
  t.match(await send("/batch", { prefix: "FE", count: 49 }), { remaining: 1 });
  t.match(await send("/warnings"), {
    warnings: [{ prefix: "FE", remaining: 1, problem: /from 2099-01-01, and 1 number is left/, remedy: /add-range/ }],
  });
  t.match(await send("/status/FE"), { remaining: 201 });
  t.match(await send("/next", { prefix: "FE" }), { remaining: 0 });
});

t.test(
  "a warning never suggests a maximum that makes a payment reference or barcode too long; setting such a maximum warns",
  async (t) => {
    for (const [template, fits] of [
      ["+++010/{YYYY}/{SEQ:3}{CHECK:ogm}+++", 999],
      ["5901034{SEQ:5}{CHECK:gs1}", 99_999],
      [`010${"0".repeat(20)}{SEQ:3}{CHECK:qr}`, 999],
      ["RF{CHECK:rf}01000000000000{YYYY}{SEQ:3}", 999],
    ] as const) {
      const { send } = await serve(t);
      t.notMatch(await send("/config/REF", { format_template: template, maximum: fits }), { message: /too long/ });
      await send("/reset", { prefix: "REF", new_value: fits - 1, reason: "nearly used up" });
      const { length } = String((await send("/next", { prefix: "REF" }))["full_number"]);
      t.match(await send("/warnings"), { warnings: [{ remedy: /^(?!.*--maximum).*--template FORMAT.*reset REF 0/ }] });
      t.match(await send("/config/REF", { maximum: fits + 1 }), { warning: `counters above ${fits} make` });
      await send("/config/REF", { format_template: template.replace("010", "011"), maximum: fits });
      await send("/reset", { prefix: "REF", new_value: 0, reason: "new series" });
      const { counter, full_number: next } = await send("/next", { prefix: "REF" });
      t.same([counter, String(next).length], [1, length], "the remedy works");
    }
    const { send } = await serve(t);
    await send("/config/REF", { format_template: "0102026{SEQ:3}{CHECK:ogm}", maximum: 100 });
    await send("/batch", { prefix: "REF", count: 100 });
    t.match(await send("/warnings"), { warnings: [{ remedy: /--maximum 999$/ }] });
  },
);

t.test(
  "a change of ranges and its plan warn of the numbers that it removes, unless they are used up or expired",
  async (t) => {
    const { send } = await serve(t);
    const expired = { start: 701, maximum: 800, valid_until: "2020-01-01" };
    await send("/config/FE", { ranges: [FIRST, SECOND, expired] });
    await send("/batch", { prefix: "FE", count: 2 });
    t.equal((await send("/config/FE", { ranges: [SECOND] }))["warning"], undefined);
    const ranges = [{ ...SECOND, maximum: 550 }];
    const warning = /removes the unused numbers 551 to 600 from FE:/;
    t.match(await send("/sequences/plan", { sequences: [{ prefix: "FE", ranges }] }), { sequences: [{ warning }] });
    t.match(await send("/config/FE", { ranges }), { warning, message: warning });
  },
);

t.test(
  "giving up a list end from level 11 warns about the next number, because that level didn't keep lower list ends",
  async (t) => {
    const { world, send } = await serve(t);
    const { level } = world;
    world.level = 11;
    world.configured("OLD", { template: "{SITE}-{SEQ}", scope: "site" });
    for (const [number, end] of [
      ["HQ-1", "HQ-50"],
      ["HQ-2", "HQ-99999"],
    ]) {
      await send("/import/OLD", { reason: "old system", numbers: [{ full_number: number }], last_numbers: [end] });
    }
    world.level = level;
    t.match(await send("/import/OLD/give-up", { last_full_number: "HQ-99999", reason: "a typo" }), {
      warning: /next number is HQ-3, and your previous system may have used it/,
    });
    t.match(await send("/next", { prefix: "OLD", site: "HQ" }), { full_number: "HQ-3" });
  },
);

t.test("one released number doesn't end the warning about a used-up range", async (t) => {
  for (const later of [[], [{ start: 501, maximum: 600, valid_from: "2099-01-01" }]]) {
    const { send } = await serve(t);
    await send("/config/FE", { gap_policy: "reuse", ranges: [{ start: 1, maximum: 100 }, ...later] });
    await send("/batch", { prefix: "FE", count: 100 });
    await send("/release", { prefix: "FE", counter: 8, reason: "cancelled" });
    t.match(await send("/warnings"), { warnings: [{ remaining: 1 }] });
  }
});
