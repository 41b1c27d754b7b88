import fc from "fast-check";
import t from "tap";
import { MemoryDisk } from "../../../../src/raft/storage/memory/disk.js";
import { MemoryStateDisks, openMemoryStateStore } from "../../../../src/raft/storage/memory/state-store.js";
import { KeyFilter } from "../../../../src/raft/storage/state/key-filter.js";
import type { StateBuilder } from "../../../../src/raft/storage/state-store.js";
import { documentKey } from "../../../../src/sequence/machine/codec/row-keys.js";
import { FILTERED_KEYS } from "../../../../src/sequence/machine/tables/filtered-keys.js";
import { put, STORE_ID, textOf } from "../fixtures.js";

// The key filter is a Bloom filter of the stored document keys, which spares the lookup of a new document a disk read.
// It also notes whether any key has a UUID in capitals. If none has, lookups needn't try that spelling.

const CAPITAL_UUID = documentKey("INV", "A0000000-0000-4000-8000-000000000001");
const KEYS = [
  CAPITAL_UUID,
  ...Array.from({ length: 24 }, (_, n) => (n % 3 === 0 ? `m1/k//next/a/${n}` : documentKey("INV", `${n}`))),
];

type Step =
  | { readonly kind: "put" | "delete" | "install"; readonly keys: readonly string[] }
  | { readonly kind: "flush" | "advance" | "filter" }
  | { readonly kind: "crash" | "crashAfterWrite"; readonly loadsAtStart: boolean };

const keys = fc.subarray(KEYS);
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 6, arbitrary: fc.record({ kind: fc.constantFrom("put", "put", "delete"), keys }) },
  { weight: 20, arbitrary: fc.record({ kind: fc.constantFrom("flush", "advance", "advance", "filter") }) },
  {
    weight: 1,
    arbitrary: fc.record({ kind: fc.constantFrom("crash", "crashAfterWrite"), loadsAtStart: fc.boolean() }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("install"), keys }) },
);

/** Takes the same steps on a store and on plain sets. The disk finishes one operation per "advance". */
class Model {
  readonly #disks = new MemoryStateDisks();
  readonly #pending: (() => void)[] = [];
  #store = this.#open(0);
  #present = new Set<string>();
  #durable = new Set<string>();
  #inFlight: Set<string> | undefined;

  take(step: Step): void {
    if (step.kind === "flush") this.#flush();
    else if (step.kind === "advance") this.#pending.shift()?.();
    else if (step.kind === "filter") this.#store.filterKeys(FILTERED_KEYS);
    else if (step.kind === "install") this.#install(step.keys);
    else if ("keys" in step) for (const key of step.keys) this.#change(step.kind, key);
    else if ("loadsAtStart" in step) this.#crash(step.kind === "crashAfterWrite", step.loadsAtStart);
    const wrong = KEYS.find((key) => (this.#store.get(key) !== undefined) !== this.#present.has(key));
    if (wrong !== undefined) throw new Error(`${wrong} should be ${this.#present.has(wrong) ? "present" : "absent"}`);
    if (this.#present.has(CAPITAL_UUID) && !this.#store.mayHaveWatchedKeys)
      throw new Error("a UUID in capitals was missed");
  }

  #open(generation: number) {
    const defer = (callback: () => void) => this.#pending.push(callback);
    return openMemoryStateStore({ disk: this.#disks, generation, nodeId: 1, storeId: STORE_ID, defer });
  }

  #advanceUntil(isDone: () => boolean): void {
    while (!isDone()) (this.#pending.shift() as () => void)();
  }

  #change(kind: string, key: string): void {
    if (kind === "put") {
      put(this.#store, key, "x");
      this.#present.add(key);
    } else {
      this.#store.delete(key);
      this.#present.delete(key);
    }
  }

  #flush(): void {
    if (this.#store.flushing) return;
    const taken = new Set(this.#present);
    this.#inFlight = taken;
    this.#store.flush(() => {
      this.#durable = taken;
      this.#inFlight = undefined;
    });
  }

  /** Replaces the state, as a snapshot or a restore does. */
  #install(keys: readonly string[]): void {
    let built: StateBuilder | undefined;
    this.#store.build(this.#store.generation + 1, (_, builder) => {
      const rows = keys.toSorted().map((key) => ({ key, value: Buffer.from("x") }));
      builder?.add(rows, () =>
        builder.finish(() => {
          built = builder;
        }),
      );
    });
    this.#advanceUntil(() => built !== undefined && !this.#store.flushing);
    this.#store.adopt(built as StateBuilder);
    this.#present = new Set(keys);
    this.#durable = new Set(keys);
  }

  #crash(isWritten: boolean, loadsAtStart: boolean): void {
    this.#disks.crash(isWritten ? "durable" : "lost");
    this.#pending.length = 0;
    if (isWritten) this.#durable = this.#inFlight ?? this.#durable;
    this.#inFlight = undefined;
    this.#present = new Set(this.#durable);
    this.#store = this.#open(this.#store.generation);
    if (!loadsAtStart) return;
    this.#store.filterKeys(FILTERED_KEYS);
    this.#store.loadFilter();
  }
}

t.test("the key filter has no false negatives across loads, flushes, crashes and snapshot installs", async () => {
  const property = fc.property(fc.array(step, { minLength: 40, maxLength: 120 }), (steps) => {
    const model = new Model();
    for (const step of steps) model.take(step);
  });
  fc.assert(property, { numRuns: 300 });
});

t.test("looking up a new document needs no disk read, unless the key filter failed to load", async (t) => {
  const [known, fresh] = [documentKey("INV", "known"), documentKey("INV", "new")];
  for (const isDamaged of [false, true]) {
    const disk = new MemoryDisk();
    const pending: (() => void)[] = [];
    const store = openMemoryStateStore({ disk, nodeId: 1, storeId: STORE_ID, defer: (work) => pending.push(work) });
    if (isDamaged) disk.apply([{ type: "put", key: documentKey("INV", "bad"), value: Buffer.from("no checksum") }]);
    store.filterKeys(FILTERED_KEYS);
    store.get(known);
    put(store, known, "1");
    store.flush(() => {});
    while (pending.length > 0) pending.shift()?.();
    const reads = t.capture(disk, "get", disk.get.bind(disk));
    t.equal(store.get(fresh), undefined);
    t.equal(textOf(store.get(known)), "1");
    t.same(reads.args(), isDamaged ? [[fresh], [known]] : [[known]]);
  }
});

t.test("a key filter preloaded at startup is used for the first lookup, and hides no corrupt row", async (t) => {
  const [known, fresh] = [documentKey("INV", "known"), documentKey("INV", "new")];
  for (const isDamaged of [false, true]) {
    const disk = new MemoryDisk();
    const pending: (() => void)[] = [];
    const open = () =>
      openMemoryStateStore({ disk, nodeId: 1, storeId: STORE_ID, defer: (work) => pending.push(work) });
    const before = open();
    put(before, known, "1");
    before.flush(() => {});
    while (pending.length > 0) pending.shift()?.();
    await before.close();
    if (isDamaged) disk.apply([{ type: "put", key: documentKey("INV", "bad"), value: Buffer.from("no checksum") }]);
    const store = open();
    store.filterKeys(FILTERED_KEYS);
    // At startup, the filter reads only the keys, so the corrupt row doesn't stop it from loading.
    store.loadFilter();
    while (pending.length > 0) pending.shift()?.();
    const reads = t.capture(disk, "get", disk.get.bind(disk));
    t.equal(store.get(fresh), undefined);
    t.equal(textOf(store.get(known)), "1");
    t.same(reads.args(), [[known]]);
    if (isDamaged) t.throws(() => store.get(documentKey("INV", "bad")), { code: "DAMAGED" });
    await store.close();
  }
});

t.test("without a machine's settings, nothing is filtered and watched keys may exist", async (t) => {
  const disk = new MemoryDisk();
  const pending: (() => void)[] = [];
  const store = openMemoryStateStore({ disk, nodeId: 1, storeId: STORE_ID, defer: (work) => pending.push(work) });
  store.loadFilter();
  while (pending.length > 0) pending.shift()?.();
  const reads = t.capture(disk, "get", disk.get.bind(disk));
  store.get(CAPITAL_UUID);
  t.same(reads.args(), [[CAPITAL_UUID]]);
  t.ok(store.mayHaveWatchedKeys);
});

t.test("the key filter notices any UUID in capitals, and none in lower case", async () => {
  const property = fc.property(
    fc.uuid().filter((id) => /[a-f]/.test(id)),
    (id) => {
      const filter = new KeyFilter(64, FILTERED_KEYS);
      filter.load(() => ({ next: (_, done) => done(undefined, []), close: () => {} }));
      filter.watch(documentKey("acme:INV", id));
      const before = filter.mayHaveWatchedKeys;
      filter.watch(documentKey("acme:INV", id.toUpperCase()));
      return !before && filter.mayHaveWatchedKeys;
    },
  );
  fc.assert(property);
});

t.test("at 16 bits per key, the false positive rate is below 1 in 500, and deleted keys are dropped", async (t) => {
  const count = 32_768;
  const filter = new KeyFilter(2 * count, FILTERED_KEYS);
  const load = () => filter.refresh(() => ({ next: (_, done) => done(undefined, []), close: () => {} }));
  // How many of `count` keys, starting at order-<from>, the filter reports as possibly present.
  const passing = (from: number) =>
    Array.from({ length: count }, (_, n) => documentKey("INV", `order-${from + n}`)).filter(
      (key) => !filter.isAbsent(key),
    ).length;
  t.equal(passing(0), count, "no key is reported as absent before the filter is loaded");
  load();
  for (let n = 0; n < count; n++) filter.add(documentKey("INV", `order-${n}`));
  t.equal(passing(0), count);
  t.ok(passing(count) < count / 500, `${passing(count)} false positives`);
  // The filter has had enough additions to be due for a reload. The fake disk is empty, as if all keys had been
  // deleted.
  load();
  t.equal(passing(0), 0);
});
