import crypto from "node:crypto";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { mock } from "node:test";
import { pathToFileURL } from "node:url";
import t from "tap";
import type { Shape } from "../../src/client/arguments.js";
import { FolioError } from "../../src/client/error.js";
import { FolioCalls } from "../../src/client/folio-calls.js";
import { PlainCalls } from "../../src/client/generated/calls.js";
import { shapes } from "../../src/client/generated/shapes.js";
import { Lanes } from "../../src/client/idempotency-lanes.js";
import { TestFolio } from "../../src/server/node/embedded/testing.js";
import { FolioOrders } from "../../src/shop/client/folio-orders.js";
import { ROOT } from "../runner/files.js";

/** The Unconnected client fails every request with this error, which shows that the arguments passed validation. */
const SENT = new Error("a request was sent");

class Unconnected extends FolioCalls {
  constructor() {
    super({ run: () => Promise.reject(SENT), open: () => Promise.reject(SENT), close: () => undefined });
  }
}

/** A type, an object of a shape, or a list of such objects. A "!" after a type means that the value is required. */
type Parameter = string | Shape | readonly [Shape];

const surface = await import(pathToFileURL(join(ROOT, "clients/surface/model.mjs")).href);
const shapeOf = (name: keyof typeof shapes): Shape => shapes[name];

/** The parameters of each client method. clients/surface.yaml declares all but those of `importNumbers`. */
const CALLS: Record<string, Parameter[]> = { importNumbers: ["text!", [shapes.OldNumber], shapes.ImportOptions] };
for (const call of surface.calls("typescript")) {
  const parameters: Parameter[] = [];
  for (const { compound, isRepeated, message, type, isOmissible } of call.parameters) {
    if (compound !== undefined) parameters.push(shapeOf(compound));
    else if (isRepeated) parameters.push([shapeOf(message)]);
    else parameters.push(`${type.startsWith("int") ? "number" : type}${isOmissible ? "" : "!"}`);
  }
  CALLS[surface.camel(call.name)] = [...parameters, shapeOf(call.options?.name ?? "CallOptions")];
}

const NEVER_VALID = [
  Promise.resolve("a"),
  new Date(0),
  new Map(),
  () => "a",
  Symbol("a"),
  Number.NaN,
  Buffer.from("a"),
];
const WRONG: Readonly<Record<string, readonly unknown[]>> = {
  text: [true, 1.5, 2 ** 53, Number.POSITIVE_INFINITY, {}, ["a"], Object.create(null)],
  flag: ["false", 0, 1, 1n, {}, []],
  number: ["1", true, 1n, null, {}, [1]],
  signal: ["a", 1, true, {}, new AbortController()],
};

function valid(parameter: Parameter): unknown {
  if (typeof parameter === "string") return parameter.startsWith("text") ? "a" : 1;
  if (Array.isArray(parameter)) return parameter.map(valid);
  const required = Object.entries(parameter as Shape).filter(([, kind]) => kind.endsWith("!"));
  return Object.fromEntries(required.map(([name, kind]) => [name, valid(kind)]));
}

/** Every way to get one thing wrong in an argument. */
function mistakes(parameter: Parameter): readonly unknown[] {
  if (parameter === "ignored") return [];
  if (typeof parameter === "string") {
    const absent = parameter.endsWith("!") ? [undefined, null] : [];
    return [...NEVER_VALID, ...(WRONG[parameter.replace("!", "")] ?? []), ...absent];
  }
  if (Array.isArray(parameter)) return [...NEVER_VALID, "a", {}, ...mistakes(parameter[0]).map((item) => [item])];
  const rest = valid(parameter) as object;
  const fields = Object.entries(parameter as Shape).flatMap(([name, kind]) =>
    mistakes(kind).map((value) => ({ ...rest, [name]: value })),
  );
  const misspelt = Object.entries(parameter as Shape)
    .filter(([, kind]) => kind !== "ignored" && !kind.endsWith("!"))
    .flatMap(([name]) => [name.toUpperCase(), name.replace(/[A-Z]|^./g, "_$&"), name[0] + name])
    .map((name) => ({ ...rest, [name]: "a" }));
  // confirm, release and void accept a reservation's id in place of a NumberName object, so a string is no mistake
  // there.
  const text = parameter === shapes.NumberName ? [] : ["a"];
  return [...NEVER_VALID, ...text, 1, true, null, [], ...fields, ...misspelt];
}

async function outcomeOf(folio: FolioCalls, call: string, values: readonly unknown[]): Promise<unknown> {
  const result: Promise<unknown> | AsyncGenerator = Reflect.apply(Reflect.get(folio, call), folio, values);
  return (Symbol.asyncIterator in result ? result.next() : result).catch((error: unknown) => error);
}

t.test("a wrong type or misspelled option in any client call is rejected before a request is sent", async (t) => {
  const methods = [PlainCalls, FolioCalls].flatMap(({ prototype }) => Object.getOwnPropertyNames(prototype));
  t.same(new Set(methods), new Set([...Object.keys(CALLS), "constructor", "close"]), "the test covers every call");
  const folio = new Unconnected();
  for (const [call, parameters] of Object.entries(CALLS)) {
    const values = parameters.map(valid);
    t.equal(await outcomeOf(folio, call, values), SENT, `${call} sends valid arguments`);
    const accepted: unknown[] = [];
    for (const [index, parameter] of parameters.entries()) {
      for (const mistake of mistakes(parameter)) {
        const wrong = values.map((value, at) => (at === index ? mistake : value));
        const error = await outcomeOf(folio, call, wrong);
        if (!(error instanceof FolioError && error.code === "VALIDATION_ERROR" && error.field !== ""))
          accepted.push(wrong);
      }
    }
    t.same(accepted, [], call);
  }
});

t.test("argument errors tell the caller what to change", async (t) => {
  const folio = new TestFolio();
  const id = Promise.resolve("4711");
  const next = (options: unknown) => outcomeOf(folio, "next", ["INV", options]);
  t.match(await next({ documentRef: id }), { field: "document_ref", message: /must be a string.*await missing/ });
  t.match(await next({ documentRef: `invoice-${id}` }), { field: "document_ref", message: /await missing/ });
  t.match(await next({ document_ref: "a" }), {
    message: "document_ref is not a known option. Did you mean documentRef?",
  });
  t.match(await next("a"), { message: "options must be an object, not a value of type String" });
  const orders = new FolioOrders({ servers: ["127.0.0.1:1"] });
  await t.rejects(orders.credit(1, { key: id as unknown as string }), { code: "VALIDATION_ERROR", field: "key" });
});

t.test("integer ids, nulls and results from earlier calls are still accepted as arguments", async (t) => {
  const folio = new TestFolio();
  const drawn = await folio.next("INV", { documentRef: "4711" });
  for (const documentRef of [4711, 4711n]) {
    t.match(await outcomeOf(folio, "next", ["INV", { documentRef, site: null }]), { counter: 1, replayed: true });
  }
  t.match(await folio.confirm({ ...drawn, fullNumber: "" }), { state: "confirmed" });
  t.match(await folio.confirm(await folio.next("INV")), { state: "confirmed", counter: 2 });
  await t.rejects(folio.confirm({ ...drawn, counter: 2 }), { code: "VALIDATION_ERROR", field: "counter" });
  t.match(await folio.updateConfig("INV", { ...(await folio.getConfig("INV")), description: "a" }), {
    description: "a",
  });
});

t.test(
  "extra fields in database rows and shared option objects are accepted, and unknown options log a warning",
  async (t) => {
    const warnings = t.capture(console, "warn", () => undefined);
    const folio = new TestFolio();
    const batch = await folio.nextBatch("INV", 3);
    t.match(await folio.void({ ...batch, counter: 1 }, { reason: "spoilt" }), { state: "void", counter: 1 });
    const row = { id: 7, prefix: "INV", fullNumber: "INV000002", full_number: "INV000002", size: 1, total: 9.5 };
    t.match(await folio.void(row, { reason: "spoilt" }), { state: "void", counter: 2 });
    const shared = { documentRef: "a", consistency: "local", clientId: "erp" } as const;
    t.match(await folio.next("INV", shared), { counter: 4 });
    t.match(await folio.status("INV", shared), { currentCounter: 4 });
    t.same(warnings.args(), []);
    for (const _ of [1, 2]) await outcomeOf(folio, "next", ["INV", { orderId: "a" }]);
    t.same(warnings.args(), [["folio-numbers: orderId is not a known option, and is ignored."]]);
  },
);

t.test("generated idempotency keys don't use cached entropy, which a cloned process would share", async (t) => {
  mock.method(crypto, "randomUUID", () => "00000000-0000-4000-8000-000000000000");
  syncBuiltinESMExports();
  t.teardown(() => {
    mock.restoreAll();
    syncBuiltinESMExports();
  });
  const nonce = () =>
    new Lanes().run("lane", { idempotencyKey: "" }, 1000, async (sent) => sent.idempotencyKey.split("~").at(-1));
  t.not(await nonce(), await nonce());
});
