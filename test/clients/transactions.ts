import type { Test } from "tap";
import { FolioClient } from "../../src/client/folio-client.js";
import { ADMIN_KEY } from "../cluster/harness/real-cluster.js";
import { yearsAgo } from "../support/clock.js";
import { type FaultyProxy, faultyProxyTo, type ProxyOptions } from "./faulty-proxy.js";
import { firewallTo } from "./firewall.js";
import type { Driver, Fields } from "./language.js";

// The cases that every client's FolioTransactions must get right. A driver has these calls, after "transactions.":
//   open       creates it for the current client. With `on_problem_fails`, the handler of problems throws.
//              `rows` scripts `isSaved` for N1, N2 and so on: "saved", "none", "fails", "hangs", or "bug", for which
//              it returns nothing or panics.
//   problems   returns the problems since the last such call, each with the request id of its cause
//   begin, next, discard, hook   the methods of the Draws named `attempt`
//   run        makes the `draws` in a scripted transaction. `fails` lists any of "body", "commit" and "rollback".
//   settle     looks each number up in `fates`, which has its answers in turn. For "fails", the lookup throws.

const CLIENT_ID = "billing";
const inDays = (days: number) => new Date(Date.now() + days * 86_400_000).toISOString();
/** A limit that includes every draw. */
const TOMORROW = inDays(1);
const [DATE, LATER] = [`${yearsAgo(1)}-03-02`, `${yearsAgo(1)}-03-03`];

let sequences = 0;

/** One test's sequence, which reuses released numbers and requires documents. */
class Application {
  readonly prefix = `TX${++sequences}-`;
  readonly operator: FolioClient;

  constructor(
    readonly t: Test,
    readonly driver: Driver,
    readonly node: string,
  ) {
    this.operator = new FolioClient({ addresses: [node], apiKey: ADMIN_KEY });
    t.teardown(() => Promise.all([this.operator.close(), driver.run("close", {})]));
  }

  async start(): Promise<void> {
    await this.#open(this.node, {}, {});
    const settings = { template: "N{SEQ:1}", gapPolicy: "reuse", documentRequired: true };
    await this.operator.updateConfig(this.prefix, settings, { allowOverlap: true });
  }

  async #open(address: string, client: Fields, options: Fields): Promise<void> {
    await this.driver.run("client", { addresses: [address], ...client });
    await this.call("open", { client_id: CLIENT_ID, ...options });
    await this.problems();
    await this.call("begin");
  }

  async reconnect(address: string, client: Fields = {}, options: Fields = {}): Promise<void> {
    await this.driver.run("close", {});
    await this.#open(address, client, options);
  }

  async behindProxy(options: ProxyOptions, client: Fields = {}): Promise<FaultyProxy> {
    const proxy = await faultyProxyTo(this.node, options);
    this.t.teardown(() => proxy.close());
    await this.reconnect(proxy.address, client);
    return proxy;
  }

  attempt(call: string, fields: Fields = {}) {
    const named = ["begin", "next", "discard", "hook"].includes(call) ? { attempt: "first" } : {};
    return this.driver.run(`transactions.${call}`, { ...named, ...fields });
  }

  async call(call: string, fields: Fields = {}): Promise<Fields> {
    const outcome = await this.attempt(call, fields);
    if ("error" in outcome) throw new Error(`${call} failed: ${JSON.stringify(outcome.error)}`);
    return outcome.answer as Fields;
  }

  async next(fields: Fields = {}): Promise<unknown> {
    return (await this.call("next", { prefix: this.prefix, ...fields }))["full_number"];
  }

  tryNext(fields: Fields = {}) {
    return this.attempt("next", { prefix: this.prefix, ...fields });
  }

  async hooks(...hooks: string[]): Promise<void> {
    for (const hook of hooks) await this.call("hook", { hook });
  }

  run(draws: readonly Fields[], ...fails: string[]): Promise<Fields> {
    return this.call("run", { draws: draws.map((one) => ({ prefix: this.prefix, ...one })), fails });
  }

  settle(fates: Readonly<Record<string, readonly unknown[]>>, options: Fields = {}): Promise<Fields> {
    return this.call("settle", { prefix: this.prefix, fates, drawn_before: TOMORROW, ...options });
  }

  async problems(): Promise<readonly Fields[]> {
    return (await this.call("problems")) as unknown as readonly Fields[];
  }

  /** Asserts the state of N1, N2 and so on, and the problems so far, each as its kind and number. */
  async expect(states: string, problems: readonly string[] = []): Promise<void> {
    const { operator, prefix } = this;
    const found = Array.from({ length: (await operator.status(prefix)).currentCounter }, () => "confirmed");
    const { numbers } = await operator.unconfirmed(prefix, { drawnBefore: TOMORROW });
    const ranges = [...numbers.map((one) => ({ ...one, state: "issued" })), ...(await operator.gaps(prefix)).gaps];
    for (const { state, firstCounter, lastCounter } of ranges) found.fill(state, firstCounter - 1, lastCounter);
    this.t.equal(found.join(" "), states);
    this.t.same(summaryOf(await this.problems()), problems);
  }
}

function summaryOf(problems: unknown): readonly string[] {
  return (problems as readonly Fields[]).map(({ kind, full_number }) => `${kind} ${full_number}`).sort();
}

const stoppedAs = (reason: string) => ({
  error: {
    code: "CONFLICT",
    field: "document_ref",
    reason,
    message: new RegExp(`has N1, .*add "${reason}" to accept`),
  },
});

type Case = (t: Test, application: Application) => Promise<void>;

const TRANSACTIONS: Readonly<Record<string, Case>> = {
  "a commit confirms the numbers": async (t, app) => {
    t.same(await app.run([{}, { document_ref: "a" }]), { numbers: ["N1", "N2"], calls: ["body", "commit"], error: "" });
    await app.expect("confirmed confirmed");
  },
  "each draw without a document has a fresh id, and the client id": async (t, app) => {
    await app.next();
    await app.next();
    const { numbers } = await app.operator.unconfirmed(app.prefix, { drawnBefore: TOMORROW });
    const entry = { clientId: CLIENT_ID, documentRef: /^attempt:[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f-]{21}$/ };
    t.match(numbers, [entry, entry]);
  },
  "a rollback releases only the attempt's numbers, and the repeat gets the same ones": async (t, app) => {
    const draws = [{}, { document_ref: "a" }];
    t.match(await app.run(draws, "body"), { calls: ["body", "rollback"], error: "body" });
    await app.expect("released issued");
    t.match(await app.run(draws), { numbers: ["N1", "N2"] });
    await app.expect("confirmed confirmed");
  },
  "after a COMMIT that fails, the numbers are left for the job": async (t, app) => {
    t.match(await app.run([{}, { document_ref: "a" }], "commit"), { error: "commit" });
    await app.expect("issued issued", ["unsettled N1", "unsettled N2"]);
  },
  "after a rollback that fails, the numbers are left for the job": async (t, app) => {
    t.not((await app.run([{}], "body", "rollback"))["error"], "");
    await app.expect("issued", ["unsettled N1"]);
  },
  "a COMMIT that the database rejected releases the numbers": async (_, app) => {
    await app.next();
    await app.hooks("committing", "commit_rejected");
    await app.expect("released");
  },
  "a rollback hook does nothing after the commit": async (_, app) => {
    await app.next();
    await app.hooks("committed", "rolled_back", "commit_rejected", "committed");
    await app.expect("confirmed");
  },
  "a commit that is reported after a rollback shows the released number as a conflict": async (_, app) => {
    await app.next();
    await app.hooks("rolled_back", "committed");
    await app.expect("released", ["conflict N1"]);
  },
  "the numbers of a savepoint that was rolled back aren't confirmed with the rest": async (t, app) => {
    for (const fields of [{}, {}, { document_ref: "a" }]) await app.next(fields);
    for (const full_number of ["N2", "N3"]) await app.call("discard", { full_number });
    t.match(await app.attempt("discard", { full_number: "N2" }), { error: { code: "VALIDATION_ERROR" } });
    await app.hooks("committing", "committed");
    await app.expect("confirmed released issued");
  },
  "a stored id that was drawn twice is confirmed unless both draws are discarded": async (_, app) => {
    await app.next({ document_ref: "a" });
    await app.next({ document_ref: "a", accept: ["repeated"] });
    await app.call("discard", { full_number: "N1" });
    await app.hooks("committed");
    await app.expect("confirmed");
  },
  "options that could give two attempts one number are rejected": async (t, app) => {
    const wrong = [
      { idempotency_key: "k" },
      { idempotency_key: "" },
      { document_ref: "" },
      { document_ref: " \t" },
      { document_ref: " attempt:1" },
      { client_id: "shop" },
      { accept: ["anything"], document_ref: "a" },
    ];
    for (const fields of wrong) {
      t.match(await app.tryNext(fields), { error: { code: "VALIDATION_ERROR", field: Object.keys(fields)[0] } });
    }
    await app.next();
    await app.hooks("committing");
    t.match(await app.tryNext(), { error: { code: "VALIDATION_ERROR", message: /has ended/ } });
    await app.expect("issued");
    for (const client_id of ["", " billing"]) {
      t.match(await app.attempt("open", { client_id }), { error: { code: "VALIDATION_ERROR", field: "client_id" } });
    }
  },
};

const REPLAYS: Readonly<Record<string, Case>> = {
  "an id that the transaction drew before stops it, in any spelling": async (t, app) => {
    const id = "0b9c6f1e-7a52-4d3b-9e41-5c8f2a7d6b10";
    const outcomes = await Promise.all([id, id.toUpperCase()].map((document_ref) => app.tryNext({ document_ref })));
    t.match(
      outcomes.filter((outcome) => "error" in outcome),
      [stoppedAs("repeated")],
    );
  },
  "an id whose number is confirmed stops the draw, unless that is accepted": async (t, app) => {
    await app.run([{ document_ref: "a" }]);
    t.match(await app.tryNext({ document_ref: "a", accept: ["repeated", "other_date"] }), stoppedAs("confirmed"));
    t.equal(await app.next({ document_ref: "a", accept: ["confirmed"] }), "N1");
  },
  "imported numbers count as confirmed, and as different draws": async (t, app) => {
    const numbers = ["a", "b"].map((documentRef, at) => ({ fullNumber: `N${at + 1}`, documentRef }));
    await app.operator.importNumbers(app.prefix, numbers, { reason: "a migration" });
    t.match(await app.tryNext({ document_ref: "a" }), stoppedAs("confirmed"));
    for (const { documentRef, fullNumber } of numbers) {
      t.equal(await app.next({ document_ref: documentRef, accept: ["confirmed"] }), fullNumber);
    }
    await app.hooks("committed");
    await app.expect("confirmed confirmed");
  },
  "a redated document stops the draw, and its number isn't confirmed unless that is accepted": async (t, app) => {
    await app.run([{ document_ref: "a", document_date: DATE }], "body");
    t.match(await app.tryNext({ document_ref: "a", document_date: LATER }), stoppedAs("other_date"));
    await app.hooks("committed");
    await app.expect("issued");
    await app.run([{ document_ref: "a", document_date: LATER, accept: ["other_date"] }]);
    await app.expect("confirmed");
  },
};

const FAILURES: Readonly<Record<string, Case>> = {
  "a draw whose outcome is unknown is left for the job": async (t, app) => {
    await app.behindProxy({ faults: ["lose"] }, { attempts_max: 1 });
    t.match(await app.tryNext(), { error: { code: "OUTCOME_UNKNOWN" } });
    await app.hooks("committed");
    await app.expect("issued");
    await app.reconnect(app.node);
    t.match(await app.settle({ N1: ["abandoned"] }), { voided: ["N1"] });
  },
  "a draw that is in flight when the transaction ends is released, and never handed out": async (t, app) => {
    const proxy = await app.behindProxy({ gathers: 2 });
    const late = app.tryNext();
    await proxy.reached(1);
    await app.hooks("committing");
    const ended = app.hooks("committed");
    await app.driver.run("health", {});
    await ended;
    await app.expect("released");
    t.match(await late, { error: { code: "VALIDATION_ERROR", message: /has ended/ } });
  },
  "if Folio is down after the commit, the transaction still succeeds": async (t, app) => {
    // Go's gRPC repeats a refused call once by itself.
    await app.behindProxy({ faults: [undefined, "refuse", "refuse"] }, { attempts_max: 1 });
    t.match(await app.run([{}]), { numbers: ["N1"], error: "" });
    await app.expect("issued", ["unsettled N1"]);
  },
  "an outage costs one call, and a handler that throws hides nothing": async (t, app) => {
    for (const hook of ["committed", "rolled_back"]) {
      const firewall = await firewallTo(app.node);
      await app.reconnect(firewall.address, { attempts_max: 2 }, { on_problem_fails: true });
      const numbers = [await app.next(), await app.next()];
      firewall.close();
      await app.hooks(hook);
      const problems = await app.problems();
      t.same(
        summaryOf(problems),
        numbers.map((number) => `unsettled ${number}`),
      );
      if (hook === "committed") t.match(problems, Array(2).fill({ request_id: problems[0]?.["request_id"] || /./ }));
    }
  },
  "a transaction that outlasts the job learns that its number is void": async (_, app) => {
    await app.next();
    await app.settle({ N1: ["abandoned"] });
    await app.next();
    await app.hooks("committed");
    await app.expect("void confirmed", ["conflict N1"]);
  },
  "a void number is a conflict even if the first confirm's response was lost": async (_, app) => {
    await app.behindProxy({ faults: [undefined, "lose"] });
    await app.next();
    await app.operator.void({ prefix: app.prefix, fullNumber: "N1" }, { reason: "a mistake" });
    await app.hooks("committed");
    await app.expect("void", ["conflict N1"]);
  },
  "a confirm or release never touches a later draw of the same number": async (_, app) => {
    await app.next();
    await app.operator.release({ prefix: app.prefix, fullNumber: "N1" }, { reason: "a mistake" });
    await app.operator.next(app.prefix, { documentRef: "another" });
    await app.hooks("rolled_back");
    await app.expect("issued");
    await app.hooks("committed");
    await app.expect("issued", ["conflict N1"]);
  },
};

const IS_SAVED: Readonly<Record<string, Case>> = {
  "a rolled-back number that a row has is confirmed, so the series goes on": async (t, app) => {
    await app.reconnect(app.node, {}, { rows: ["saved", "none", "saved"] });
    t.match(await app.run([{}, {}, { document_ref: "a" }], "body"), { error: "body" });
    await app.expect("confirmed released issued", ["conflict N1"]);
    t.match(await app.run([{}]), { numbers: ["N2"] });
    await app.expect("confirmed confirmed issued");
  },
  "a discard and both rollback hooks ask the database too": async (_, app) => {
    await app.reconnect(app.node, {}, { rows: ["saved", "saved", "saved", "none"] });
    await app.next();
    await app.hooks("rolled_back");
    await app.call("begin");
    for (let count = 0; count < 3; count++) await app.next();
    for (const full_number of ["N3", "N4"]) await app.call("discard", { full_number });
    await app.hooks("committing", "commit_rejected");
    await app.expect("confirmed confirmed confirmed released", ["conflict N1", "conflict N2", "conflict N3"]);
  },
  "a failed COMMIT releases nothing, even if no row is visible yet": async (_, app) => {
    await app.reconnect(app.node, {}, { rows: ["none"] });
    await app.run([{}], "commit");
    await app.expect("issued", ["unsettled N1"]);
  },
  "if the database can't be asked, the remaining numbers are left for the job": async (t, app) => {
    await app.reconnect(app.node, {}, { rows: ["bug", "none", "fails", "none"] });
    t.match(await app.run([{}], "body"), { error: "body" });
    t.match(await app.run([{}, {}, {}], "body"), { error: "body" });
    await app.expect("issued released issued issued", ["unsettled N1", "unsettled N3", "unsettled N4"]);
  },
  "a database that doesn't answer within the client's deadline leaves the number for the job": async (t, app) => {
    await app.reconnect(app.node, { deadline_ms: 2000 }, { rows: ["hangs"] });
    t.match(await app.run([{}], "body"), { error: "body" });
    t.match(await app.problems(), [{ kind: "unsettled", message: /no answer within 2000 ms/ }]);
    await app.expect("issued");
  },
};

const SETTLING: Readonly<Record<string, Case>> = {
  "the job confirms, voids or leaves its own numbers, and ignores all others": async (t, app) => {
    for (const fields of [{}, {}, { document_ref: "a", document_date: DATE }]) await app.next(fields);
    for (const clientId of ["shop", "Billing", ""])
      await app.operator.next(app.prefix, { documentRef: `${clientId}1`, clientId });
    const fates = { N1: ["saved"], N2: ["abandoned"], N3: ["pending"] };
    const settled = { confirmed: ["N1"], voided: ["N2"], pending: ["N3"], problems: [] };
    t.match(await app.settle(fates, { drawn_before: undefined }), { asked: [] }, "recent draws are left alone");
    t.match(await app.settle(fates, { drawn_since: TOMORROW, drawn_before: inDays(2) }), { asked: [] });
    const dryRun = await app.settle(fates, { dry_run: true });
    t.match(dryRun, settled);
    const asked = dryRun["asked"] as readonly Fields[];
    t.same(
      asked.map(({ document_ref }) => document_ref || "none"),
      ["none", "none", "a"],
    );
    t.match(asked[2], { prefix: app.prefix, document_date: DATE, message_id: /^\d+-\d+$/, generated_at: /Z$/ });
    await app.expect("issued issued issued issued issued issued");
    t.match(await app.settle(fates), settled);
    await app.expect("confirmed void issued issued issued issued");
  },
  "the job reports what it can't decide, and goes on": async (t, app) => {
    for (let count = 0; count < 5; count++) await app.next();
    await app.operator.nextBatch(app.prefix, 2, { documentRef: "a", clientId: CLIENT_ID });
    const fates = { N1: ["fails"], N2: ["yes"], N3: ["abandoned", "saved"], N4: ["abandoned", "fails"], N5: ["saved"] };
    const { problems, ...settled } = await app.settle(fates);
    t.match(settled, { confirmed: ["N5"], voided: ["N3", "N4"], pending: [] });
    t.same(summaryOf(problems), ["conflict N3", "conflict N4", "conflict N6", "unsettled N1", "unsettled N2"]);
    await app.expect("issued issued void void confirmed issued issued");
  },
  "the job makes no more calls after an outage, and checks a void that may have happened": async (t, app) => {
    for (let count = 0; count < 3; count++) await app.next();
    const proxy = await app.behindProxy({ faults: [undefined, "lose"] }, { attempts_max: 1 });
    const { problems, ...settled } = await app.settle({ N1: ["abandoned", "saved"], N2: ["abandoned"], N3: ["saved"] });
    t.match(settled, { confirmed: [], voided: [] });
    t.same(summaryOf(problems), ["conflict N1", "unsettled N1", "unsettled N2", "unsettled N3"]);
    t.equal(proxy.asked(), 2);
  },
  "the job handles more numbers than one call can list or confirm": async (t, app) => {
    const { operator, prefix } = app;
    const drawn = await Promise.all(
      Array.from({ length: 1001 }, (_, at) => operator.next(prefix, { documentRef: `d${at}`, clientId: CLIENT_ID })),
    );
    const { confirmed } = await app.settle(Object.fromEntries(drawn.map(({ fullNumber }) => [fullNumber, ["saved"]])));
    t.equal(Object(confirmed).length, 1001);
    t.same((await operator.unconfirmed(prefix, { drawnBefore: TOMORROW })).numbers, []);
  },
};

/** @param node the gRPC address of a node that needs no key for draws */
export async function testTransactions(t: Test, driver: Driver, node: string): Promise<void> {
  for (const [name, check] of Object.entries({ ...TRANSACTIONS, ...REPLAYS, ...FAILURES, ...IS_SAVED, ...SETTLING })) {
    await t.test(name, async (t) => {
      const application = new Application(t, driver, node);
      await application.start();
      await check(t, application);
    });
  }
}
