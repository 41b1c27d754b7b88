import t from "tap";
import type { Draws, WithDraws } from "../../../src/client/index.js";
import { desk, down } from "./desk.js";

const refusal = new Error("the customer is blocked");
const lost = new Error("the connection was lost");
const ignore = () => undefined;

const saves = async (draws: Draws) => (await draws.next("N")).fullNumber;
const fails = async (draws: Draws) => {
  await draws.next("N");
  throw refusal;
};

/** A body that fails the first time it runs. */
function failsOnce() {
  const bodies = [fails, saves];
  return (draws: Draws) => (bodies.shift() ?? saves)(draws);
}

/** What a framework does with the body, the states of the numbers afterwards, and the result or error of `run`. */
const CASES: Readonly<Record<string, readonly [(withDraws: WithDraws) => Promise<unknown>, string[], unknown]>> = {
  "a commit confirms": [(withDraws) => withDraws(saves)(), ["confirmed"], "N1"],
  "the body's error releases": [(withDraws) => withDraws(fails)(), ["released"], refusal],
  "the body's error releases if it is wrapped": [
    (withDraws) => withDraws(fails)().catch((cause) => Promise.reject(new Error("failed", { cause }))),
    ["released"],
    new Error("failed"),
  ],
  "a failed commit changes nothing": [
    (withDraws) => withDraws(saves)().then(() => Promise.reject(lost)),
    ["issued"],
    lost,
  ],
  "an error that was caught before the commit changes nothing": [
    (withDraws) => withDraws(fails)().catch(() => "went on"),
    ["issued"],
    "went on",
  ],
  "another error than the body's changes nothing": [
    (withDraws) => withDraws(fails)().catch(() => Promise.reject(lost)),
    ["issued"],
    lost,
  ],
  "a repeat after the body's error gets the same number": [
    (withDraws) => {
      const body = withDraws(failsOnce());
      return body().catch(body);
    },
    ["confirmed"],
    "N1",
  ],
  "a repeat after a failed commit leaves the first number alone": [
    (withDraws) => {
      const body = withDraws(saves);
      return body().then(body);
    },
    ["issued", "confirmed"],
    "N2",
  ],
  "another body after a caught error leaves the first number alone": [
    (withDraws) => withDraws(fails)().catch(withDraws(saves)),
    ["issued", "confirmed"],
    "N2",
  ],
  "a transaction that ends while its body is running changes nothing": [
    (withDraws) =>
      new Promise(
        (resolve) => void withDraws((draws) => saves(draws).then(() => new Promise(() => resolve("early"))))(),
      ),
    ["issued"],
    "early",
  ],
};

for (const [title, [transact, expected, outcome]] of Object.entries(CASES)) {
  t.test(title, async (t) => {
    const { transactions, states, problems } = await desk();
    const running = transactions.run(transact);
    if (outcome instanceof Error) await t.rejects(running, outcome);
    else t.equal(await running, outcome);
    t.same(await states(), expected);
    t.same(
      problems.map(({ kind }) => kind),
      expected.filter((state) => state === "issued").map(() => "unsettled"),
    );
  });
}

t.test("a failure of Folio hides neither the result nor the error of the transaction", async (t) => {
  const { transactions, faults, problems } = await desk();
  Object.assign(faults, { confirmBatch: down, release: down });
  t.equal(await transactions.run((withDraws) => withDraws(saves)()), "N1");
  await t.rejects(
    transactions.run((withDraws) => withDraws(fails)()),
    refusal,
  );
  t.match(problems, [{ kind: "unsettled" }, { kind: "unsettled" }]);
});

t.test("the body gets the framework's arguments, and its draws end with it", async (t) => {
  const { transactions, states } = await desk();
  const transaction = <Result>(body: (handle: { readonly id: number }) => Promise<Result>) => body({ id: 7 });
  t.equal(await transactions.run((withDraws) => transaction(withDraws((_, handle) => handle.id))), 7);

  let late: Promise<unknown> | undefined;
  const body = (draws: Draws) => {
    late = t.rejects(draws.next("N"), { message: /has ended/ });
    throw refusal;
  };
  // The draw arrives while the framework is still rolling back.
  await transactions.run((withDraws) => withDraws(body)().finally(() => late)).catch(ignore);
  t.same(await states(), ["released"]);

  const kept = await transactions.run((withDraws) => withDraws(saves));
  await t.rejects(kept(), { message: /has ended/ }, "a body that runs after `run` can't draw");
});
