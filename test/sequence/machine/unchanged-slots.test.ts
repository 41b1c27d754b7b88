import t from "tap";
import { findNumber } from "../../../src/sequence/public/queries.js";
import { batch, confirm, draw, NOWHERE, NumberingWorld, release, reserve, reset } from "../world.js";

const lookup = (fullNumber: string) => ({ prefix: "P", fullNumber, maxDraws: 2 });
const at = (site: string) => ({ scope: { ...NOWHERE, site } });

function worldWith(documentRef: string): NumberingWorld {
  const world = new NumberingWorld();
  world.configured("P", { template: "{SITE}-{SEQ}", scope: "site", gapPolicy: "reuse" });
  world.entry([draw("P", { ...at("A"), documentRef }), draw("P", at("B")), batch("P", 4, at("A")), draw("P", at("C"))]);
  return world;
}

t.test("the lookups of an entry's unchanged numbers read it once, and never pause", async (t) => {
  const world = worldWith("a");
  const keys: string[] = [];
  const get = world.state.get.bind(world.state);
  world.state.get = (key) => {
    keys.push(key);
    return get(key);
  };
  const queries = world.queries(() => Promise.reject(new Error("paused")));
  for (const fullNumber of ["A-1", "B-1", "A-4"]) {
    t.match(await queries.run(findNumber, lookup(fullNumber), world.time), {
      numbers: [{ fullNumber, state: "issued" }],
    });
  }
  t.equal(keys.filter((key) => key.startsWith("j/")).length, 1);
});

t.test("a recent number is found exactly as after a restart, when only its history can tell", async (t) => {
  const world = worldWith("a");
  const texts = ["A-1", "A-2", "A-3", "A-4", "A-5", "A-6", "A-7", "A-01", "B-1", "C-1", "D-1"];
  const queries = world.queries(() => Promise.resolve());
  const findAll = () => Promise.all(texts.map((text) => queries.run(findNumber, lookup(text), world.time)));
  const before = await findAll();
  const { results } = world.entry([
    confirm({ prefix: "P", scopeKey: "site=A", counter: 2 }),
    reserve("P", 60, at("A")),
    release({ prefix: "P", scopeKey: "site=A", counter: 3 }),
    draw("P", at("A")),
    reset("P", 0, { ...at("C"), force: true }),
    draw("P", at("C")),
  ]);
  t.notMatch(results.map(({ kind }) => kind).join(), "refused");
  const recent = await findAll();
  t.notSame(recent, before);
  await world.restart();
  t.strictSame(await Promise.all(texts.map((text) => world.query(findNumber, lookup(text)))), recent);
});

t.test("a lookup forgets the entries of a state that was replaced", async (t) => {
  const world = worldWith("a");
  const queries = world.queries(() => Promise.resolve());
  t.match(await queries.run(findNumber, lookup("A-1"), world.time), { numbers: [{ draw: { documentRef: "a" } }] });
  await world.install(worldWith("b"));
  t.match(await queries.run(findNumber, lookup("A-1"), world.time), { numbers: [{ draw: { documentRef: "b" } }] });
});
