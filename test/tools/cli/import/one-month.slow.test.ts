import t from "tap";
import { importFixture, WRITE } from "../harness/import-fixture.js";

t.test("importing one month's list", async (t) => {
  const { app, world, file, runPlain, define, post } = await importFixture(t);
  const urls: string[] = [];
  app.server.on("request", ({ url = "" }) => urls.push(url));
  const importRows = async (prefix: string, ...rows: string[]) => {
    urls.length = 0;
    const header = ["No.", "Date", "document_ref"].slice(0, rows[0]?.split(",").length).join();
    const { code, stdout, stderr } = await runPlain("import", prefix, file([header, ...rows].join("\n")), ...WRITE);
    t.equal(code, 0, "the import succeeds", { stderr });
    // A request for one kind of record only finds resets, deletions or the latest draws.
    const readsTrail = urls.some((url) => url.startsWith(`/api/v1/audit/${prefix}?`) && !url.includes("kind="));
    return { ...JSON.parse(stdout), readsTrail };
  };
  const start = async (prefix: string) => {
    await define(prefix, "{PREFIX}-{SEQ}");
    await importRows(prefix, `${prefix}-1,2020-01-31`, `${prefix}-2,2020-02-01`, `${prefix}-3,2020-02-02`);
  };
  const february = (prefix: string) =>
    ["1,2020-02-01", "2,2020-02-01", "3,2020-02-03", "4,2020-02-04"].map((row) => `${prefix}-${row}`);

  await t.test("corrects dates within the month and into it, without reading the other months", async (t) => {
    await start("A");
    t.has(await importRows("A", ...february("A")), { taken_over: 1, corrected: 2, readsTrail: false });
    t.has(await importRows("A", ...february("A")), { taken_over: 0, corrected: 0, readsTrail: false });
    t.has(await importRows("A", "A-1,2020-01-31", "A-2,2020-02-01"), { corrected: 1, readsTrail: true }, "two months");
  });

  await t.test("reads the whole trail after a forced reset", async (t) => {
    await start("B");
    t.has(await post("reset/B", { set_to: 3, force: true, reason: "a test" }), { status: 200 });
    t.has(await importRows("B", ...february("B").slice(0, 3)), { corrected: 2, readsTrail: true });
  });

  await t.test("doesn't look up every new number when an interrupted import is run again", async (t) => {
    world.configured("C", { template: "{PREFIX}-{SEQ}" });
    const rows = Array.from({ length: 1200 }, (_, index) => `C-${index + 1},2020-02-0${1 + (index % 2)}`);
    await importRows("C", ...rows.slice(0, 1000));
    t.has(await importRows("C", ...rows), { taken_over: 200, repeated: 1000, readsTrail: false });
    t.same(
      urls.filter((url) => url.includes("full_number=")),
      [],
    );
  });

  await t.test("corrects a date that lies beyond the first thousand numbers of a run", async (t) => {
    await define("D", "{PREFIX}-{SEQ}");
    // Rows with one date are sent as a single run, so the second run starts at the 1 201st number.
    const rows = Array.from({ length: 1200 }, (_, index) => `D-${index + 1},2020-02-01`);
    await importRows("D", ...rows, "D-1201,2020-02-02");
    t.has(await importRows("D", ...rows, "D-1201,2020-02-03"), { corrected: 1 });
  });

  await t.test("reads pages instead of looking up many numbers that were imported without dates", async (t) => {
    await define("E", "{PREFIX}-{SEQ}");
    const numbers = Array.from({ length: 1000 }, (_, index) => `E-${index + 1}`);
    t.equal((await runPlain("import", "E", file(["No.", ...numbers].join("\n")), ...WRITE)).code, 0);
    t.has(await importRows("E", ...numbers.map((number) => `${number},2020-02-01`)), { corrected: 1000 });
    t.ok(urls.length < 1000 + 30, `${urls.length} requests, of which 1000 correct a date`);
  });

  await t.test("reads pages for a month of reservations, and looks up only the few that are listed", async (t) => {
    await define("F", "{PREFIX}-{SEQ}");
    const rows: string[] = [];
    for (let count = 1; count <= 500; count += 1) {
      const { body } = await post("reservations", { prefix: "F", document_date: "2020-02-01", ttl_seconds: 600 });
      await post(`reservations/${body["reservation_id"]}/confirm`, { document_ref: `doc-${count}` });
      rows.push(`F-${count},2020-02-01,doc-${count}`);
    }
    t.has(await importRows("F", ...rows), { repeated: 500, corrected: 0 });
    t.ok(urls.length < 30, `${urls.length} requests for all`);
    t.has(await importRows("F", ...rows.slice(0, 9), "F-10,2020-02-02,doc-10"), { corrected: 1, readsTrail: false });
    t.ok(urls.length < 40, `${urls.length} requests for ten`);
  });

  await t.test("doesn't read the whole trail for new numbers or voids among a month's plain ones", async (t) => {
    await define("G", "{PREFIX}-{SEQ}");
    const rows = Array.from({ length: 600 }, (_, index) => `G-${index + 1},2020-02-01`);
    await importRows("G", ...rows.slice(0, 300));
    for (let count = 1; count <= 150; count += 1)
      await post("void", { prefix: "G", full_number: `G-${count}`, reason: "a test" });
    t.has(await importRows("G", ...rows.slice(150)), { taken_over: 300, repeated: 150, readsTrail: false });
  });
});
