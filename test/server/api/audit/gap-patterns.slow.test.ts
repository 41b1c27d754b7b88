import t, { type Test } from "tap";
import { configure, draw, voided } from "../../../sequence/world.js";
import { startServerWithKeys } from "../harness/rest-with-keys.js";

// A pattern selects several sequences: "a:*" those of tenant a, "*:INV" every tenant's INV, and "*" those without a
// tenant. A page's cursor starts with a sequence's prefix and "~", followed by the position in that sequence.

const UNCONFIRMED = "drawn_before=2999-01-01T00:00:00Z";

async function withTenants(t: Test) {
  const node = await startServerWithKeys(t);
  for (const name of ["AB", "INV", "ZZ"]) node.world.configured(name, { template: "{PREFIX}-{SEQ}", perTenant: true });
  /** Reads all pages, and returns their entries as "prefix counter", and the cursors between them. */
  const list = async (route: string, pattern: string, query: string, key?: string) => {
    const found = { entries: [] as string[], cursors: [] as string[] };
    for (let after: unknown = ""; after !== null; ) {
      const url = `/${route}/${pattern}?${query}&after=${encodeURIComponent(String(after))}`;
      const { body } = await node.callRest("GET", url, undefined, key);
      const entries = (body["gaps"] ?? body["numbers"]) as Record<string, string>[];
      found.entries.push(...entries.map((entry) => `${entry["prefix"]} ${entry["first_counter"]}`));
      after = body["next"];
      if (after !== null) found.cursors.push(String(after));
    }
    return found;
  };
  return { ...node, list };
}

t.test("a pattern lists the gaps and unconfirmed numbers of all matching sequences, with any page size", async (t) => {
  const { world, list, callRest } = await withTenants(t);
  const prefixes = ["INV", "a-b:INV", "a:AB", "a:INV", "a:ZZ", "b:AB", "c:INV", "gone:INV"];
  for (const prefix of prefixes) {
    world.entry(Array.from({ length: 5 }, () => draw(prefix)));
    world.entry([voided(prefix, 1), voided(prefix, 3), voided(prefix, 5)]);
  }
  await callRest("DELETE", "/sequences/gone:INV?force=true&reason=left");
  const selected = {
    "*:INV": ["a-b:INV", "a:INV", "c:INV"],
    "a:*": ["a:AB", "a:INV", "a:ZZ"],
    "*:*": prefixes.slice(1, -1),
    "*": ["INV"],
    "none:*": [],
  };
  for (const [pattern, owners] of Object.entries(selected)) {
    const expected = (counters: number[]) => owners.flatMap((owner) => counters.map((one) => `${owner} ${one}`));
    for (const limit of [1, 2, 3, 100]) {
      t.same((await list("gaps", pattern, `limit=${limit}`)).entries, expected([1, 3, 5]), pattern);
      t.same((await list("unconfirmed", pattern, `limit=${limit}&${UNCONFIRMED}`)).entries, expected([2, 4]), pattern);
    }
  }
});

t.test("a restricted key can't reach other sequences through a pattern or a cursor", async (t) => {
  const { world, list, callRest, make } = await withTenants(t);
  for (const prefix of ["a:INV", "a:ZZ", "b:INV"]) world.entry([draw(prefix), draw(prefix), voided(prefix, 1)]);
  const key = await make("portal", "reader", { prefixes: ["a:*"] });
  t.same((await list("gaps", "a:*", "limit=1", key)).entries, ["a:INV 1", "a:ZZ 1"]);
  for (const [route, query] of [
    ["gaps", "limit=1"],
    ["unconfirmed", UNCONFIRMED],
  ]) {
    const get = (pattern: string, after = "") =>
      callRest("GET", `/${route}/${pattern}?${query}&after=${after}`, undefined, key);
    for (const pattern of ["*:INV", "*:*", "*", "b:*"]) t.match(await get(pattern), { status: 403 }, pattern);
    for (const after of ["b:INV~~0~0~", "b:INV~", "INV~", "a:*~", "~0~0~", "a:INV", "a:INV~x"]) {
      t.match(await get("a:*", after), { status: 400, body: { errors: [{ field: "after" }] } }, after);
    }
    t.match(await get("a:INV", "b:INV~~0~0~"), { status: 400 });
  }
});

t.test("a page ends after a limited number of sequences, even if it is empty", async (t) => {
  const { world, list } = await withTenants(t);
  const tenants = Array.from({ length: 2100 }, (_, index) => `t${String(index).padStart(4, "0")}`);
  for (const name of ["AB", "INV"]) world.entry(tenants.map((tenant) => configure(`${tenant}:${name}`, {})));
  world.entry([draw("t2099:INV"), draw("t2099:INV"), voided("t2099:INV", 1)]);
  const cursors = [/^t\d+:INV~$/, /^t\d+:INV~$/];
  t.match(await list("gaps", "*:INV", "limit=1000"), { entries: ["t2099:INV 1"], cursors });
  t.match(await list("unconfirmed", "*:INV", UNCONFIRMED), { entries: ["t2099:INV 2"], cursors });
});

t.test("a cursor doesn't name a tenant that lacks the pattern's sequence", async (t) => {
  const { world, list } = await withTenants(t);
  // The first page ends among the "secret" tenants, which have no INV. The caller's key may not be allowed to know that
  // they exist, so the cursor must name the last tenant that has an INV.
  world.entry(Array.from({ length: 970 }, (_, index) => configure(`a${index + 1000}:INV`, {})));
  world.entry(Array.from({ length: 1000 }, (_, index) => configure(`secret${index}:CN`, {})));
  const { cursors } = await list("gaps", "*:INV", "limit=1000");
  t.same(cursors, ["a1969:INV~"]);
});
