import t from "tap";
import { domainBackend } from "../harness/domain-backend.js";
import { ADMIN, call, startTestServer } from "../harness/rest.js";

const PLAN = { method: "POST", url: "/api/v1/sequences/plan", headers: ADMIN } as const;

t.test("a plan (dry run) validates sequence definitions in order and changes nothing", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const sequences = [{ prefix: "A", time_zone: "Europe/Berlin" }, { prefix: "A", start: 5 }, { prefix: "A" }];
  for (const _ of ["first", "again"]) {
    const { status, body } = await call(app, { ...PLAN, payload: { sequences } });
    t.equal(status, 200);
    t.match(body, {
      sequences: [
        { outcome: "created", version: 0, changes: [{ setting: "time_zone", from: "UTC", to: "Europe/Berlin" }] },
        { outcome: "changed", version: 1, changes: [{ setting: "start", from: 1, to: 5 }] },
        { outcome: "unchanged", version: 2, changes: [] },
      ],
    });
  }
  t.equal((await call(app, { url: "/api/v1/config/A" })).status, 404);
});

t.test(
  "a plan reports number formats that overlap with existing sequences or with earlier entries in the same plan",
  async (t) => {
    const { app } = await startTestServer(t, { backend: await domainBackend(t) });
    const configure = { method: "POST", headers: ADMIN, url: "/api/v1/config/C1" } as const;
    t.equal((await call(app, { ...configure, payload: { format_template: "1{SEQ:8}" } })).status, 200);
    const sequences = [
      { prefix: "C10", format_template: "10{SEQ:7}" },
      { prefix: "D", format_template: "2{SEQ:8}" },
      { prefix: "D2", format_template: "20{SEQ:7}" },
      { prefix: "D3", format_template: "20{SEQ:7}", allow_overlap: true },
      { prefix: "C1", description: "as before" },
    ];
    t.match((await call(app, { ...PLAN, payload: { sequences } })).body, {
      sequences: [
        { outcome: "refused", code: "CONFLICT", detail: /^C10 and C1 could both produce/ },
        { outcome: "created" },
        { outcome: "refused", code: "CONFLICT", detail: /^D2 and D could both produce/ },
        { outcome: "created" },
        { outcome: "changed" },
      ],
    });
  },
);

t.test("a plan accepts an entire file of sequence definitions and reports the errors in it", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const description = "d".repeat(900);
  const many = Array.from({ length: 1000 }, (_, place) => ({ prefix: `P${place}`, description }));
  t.equal((await call(app, { ...PLAN, payload: { sequences: many } })).status, 200);
  t.match((await call(app, { ...PLAN, payload: { sequences: [...many, { prefix: "Q" }] } })).body, {
    detail: "sequences must be a list of 1 to 1000 sequences, each with its prefix",
  });
  t.match(
    (await call(app, { ...PLAN, payload: { sequences: [{ prefix: "A", description: "d".repeat(2 ** 20) }] } })).body,
    {
      code: "PAYLOAD_TOO_LARGE",
      detail: "the body must be at most 1048576 bytes",
    },
  );
  t.match(
    (await call(app, { ...PLAN, payload: { sequences: [{ prefix: "A" }, { prefix: "B", padding_length: "x" }] } }))
      .body,
    {
      detail: /^sequences\.1\.padding_length must be an integer from 0 to/,
    },
  );
});

t.test("a plan shows the first numbers that would be drawn", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const sequences = [
    { prefix: "A", format_template: "{PREFIX}-{YYYY}-{SEQ:3}", start: 7, step: 2 },
    { prefix: "A", format_template: "{PREFIX}/{SITE}/{SEQ:2}", scope: "site" },
    { prefix: "B", format_template: "{NONSENSE}" },
  ];
  const { body } = await call(app, { ...PLAN, payload: { sequences } });
  const numbers = (body["sequences"] as { next_full_numbers: string[] }[]).map((each) => each.next_full_numbers);
  t.same(numbers, [["A-2026-007", "A-2026-009", "A-2026-011"], ["A/SITE/07", "A/SITE/09", "A/SITE/11"], []]);
});

t.test("previewing a plan needs only a reader key, while a full plan needs an operator key", async (t) => {
  const { app } = await startTestServer(t, { backend: await domainBackend(t) });
  const payload = { sequences: [{ prefix: "A" }] };
  const { headers: _, ...plan } = PLAN;
  t.match(await call(app, { ...plan, payload }), { status: 401 });
  t.match(await call(app, { ...plan, url: `${plan.url}?preview=true`, payload }), {
    status: 200,
    body: { sequences: [{ next_full_numbers: ["A000001", "A000002", "A000003"] }] },
  });
});
