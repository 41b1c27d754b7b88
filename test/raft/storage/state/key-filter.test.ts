import { randomUUID } from "node:crypto";
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import fc from "fast-check";
import t from "tap";
import { LevelDisk } from "../../../../src/raft/storage/leveldb/disk.js";
import { filterLimits } from "../../../../src/raft/storage/leveldb/filter-limits.js";
import { MemoryDisk } from "../../../../src/raft/storage/memory/disk.js";
import { MemoryStateDisks, openMemoryStateStore } from "../../../../src/raft/storage/memory/state-store.js";
import { allocateRow, seal } from "../../../../src/raft/storage/row-checksum.js";
import { type FilterLimits, type FilterSource, KeyFilter } from "../../../../src/raft/storage/state/key-filter.js";
import type { StateBuilder } from "../../../../src/raft/storage/state-store.js";
import { documentKey } from "../../../../src/sequence/machine/codec/row-keys.js";
import { FILTERED_KEYS } from "../../../../src/sequence/machine/tables/filtered-keys.js";
import { until } from "../../../cluster/harness/wait.js";
import { put, STORE_ID, textOf } from "../fixtures.js";

// The key filter is a Bloom filter of the stored document keys, which spares the lookup of a new document a disk read.
// It also notes whether any key has a UUID in capitals. If none has, lookups needn't try that spelling.

const CAPITAL_UUID = documentKey("INV", "A0000000-0000-4000-8000-000000000001");
/** Enough to make the tiny filter of a store in memory grow twice, and load several pages. */
const KEYS = [
  CAPITAL_UUID,
  ...Array.from({ length: 90 }, (_, n) => (n % 3 === 0 ? `m1/k//next/a/${n}` : documentKey("INV", `${n}`))),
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

t.test(
  "the key filter has no false negatives across loads, growth, flushes, crashes and snapshot installs",
  async () => {
    const property = fc.property(fc.array(step, { minLength: 40, maxLength: 120 }), (steps) => {
      const model = new Model();
      for (const step of steps) model.take(step);
    });
    fc.assert(property, { numRuns: 300 });
  },
);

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

/** A filter over a disk in memory, with the store's part played by `flush`. */
function filterOver(limits: Partial<FilterLimits>, storedBytesOf = (_key: string) => 40) {
  const disk = new MemoryDisk();
  const pending: (() => void)[] = [];
  const attached = disk.attach((work) => pending.push(work));
  const source: FilterSource["disk"] = {
    scan: (range, done) => attached.scan(range, done),
    openView: (range, options) => attached.openView(range, options),
    approximateBytes: (range, done) =>
      pending.push(() =>
        done(
          undefined,
          disk.rows(range).reduce((sum, [key]) => sum + storedBytesOf(key), 0),
        ),
      ),
  };
  const all = { bytesMin: 64, bytesMax: 65_536, sampleRows: 800, viewRows: 300, ...limits };
  const filter = new KeyFilter(all, FILTERED_KEYS, { disk: source, isFlushing: () => false });
  const settle = () => {
    while (pending.length > 0) pending.shift()?.();
  };
  const flush = (keys: readonly string[], type: "put" | "delete" = "put") => {
    disk.apply(keys.map((key) => ({ type, key, value: seal(key, allocateRow(Buffer.from("x"))) })));
    if (type === "put") for (const key of keys) filter.add(key);
    filter.refresh();
    settle();
  };
  const load = () => {
    filter.load();
    settle();
  };
  /** How many of the keys the filter reports as possibly present. */
  const passing = (keys: readonly string[]) => keys.filter((key) => !filter.isAbsent(key)).length;
  return { filter, flush, load, passing };
}

function orders(from: number, count: number): string[] {
  return Array.from({ length: count }, (_, n) => documentKey("INV", `order-${String(from + n).padStart(7, "0")}`));
}

t.test("the key filter notices any UUID in capitals, and none in lower case", async () => {
  const property = fc.property(
    fc.uuid().filter((id) => /[a-f]/.test(id)),
    (id) => {
      const { filter, load } = filterOver({});
      load();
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
  const { flush, load, passing } = filterOver({ bytesMin: 2 * count });
  load();
  flush(orders(0, count));
  t.equal(passing(orders(0, count)), count);
  t.ok(passing(orders(count, count)) < count / 500);
  flush(orders(0, count), "delete");
  // These additions make a reload due.
  flush(orders(count, count / 2));
  t.ok(passing(orders(0, count)) < count / 500);
});

t.test("a load misses no key that extends the last key of a view, such as inv-10 after inv-1", async (t) => {
  const keys = Array.from({ length: 200 }, (_, n) => documentKey("INV", `inv-${n}`));
  for (const viewRows of [1, 2, 3, 7]) {
    const { flush, load, passing } = filterOver({ viewRows, bytesMin: 65_536 });
    flush(keys);
    load();
    t.equal(passing(keys), keys.length, `with ${viewRows} rows in each view`);
    t.equal(passing(orders(0, 10)), 0, "the filter is in use");
  }
});

t.test("the key filter grows with its keys, and keeps every key and the watched one", async (t) => {
  const { filter, flush, load, passing } = filterOver({ bytesMin: 1024 });
  load();
  filter.watch(CAPITAL_UUID);
  const sizes = new Set<number>();
  const unknown = orders(1_000_000, 4000);
  let worstPassing = 0;
  for (let keys = 0; keys < 20_000; keys += 250) {
    flush(orders(keys, 250));
    sizes.add(filter.bytes);
    worstPassing = Math.max(worstPassing, passing(unknown));
  }
  t.same([...sizes], [1024, 2048, 4096, 8192, 16_384, 32_768]);
  t.ok(worstPassing < unknown.length / 100, `${worstPassing} false positives`);
  t.equal(passing(orders(0, 20_000)), 20_000);
  t.ok(filter.mayHaveWatchedKeys, "a watched key that was never flushed is still known");
});

t.test(
  "the first load chooses the size from the space on disk, and a second one corrects a low estimate",
  async (t) => {
    const [firstSmallRow = ""] = orders(1000, 1);
    for (const [storedBytesOf, estimated] of [
      [() => 40, 32_768],
      [() => 8, 32_768],
      [(key: string) => (key < firstSmallRow ? 80 : 8), 4096],
    ] as const) {
      const { filter, flush, load } = filterOver({}, storedBytesOf);
      flush(orders(0, 10_000));
      load();
      t.equal(filter.bytes, estimated);
      flush([]);
      t.equal(filter.bytes, 32_768);
    }
  },
);

t.test("a key filter at its limit warns, hides no key, and only loads again when the keys have doubled", async (t) => {
  const warnings: number[] = [];
  const { filter, flush, load, passing } = filterOver({ bytesMax: 256, outgrown: (keys) => warnings.push(keys) });
  flush(orders(0, 1000));
  load();
  for (let keys = 1000; keys < 2500; keys += 100) flush(orders(keys, 100));
  t.same(warnings, [1000, 2000]);
  t.equal(filter.bytes, 256);
  t.equal(passing(orders(0, 2500)), 2500);
});

t.test("a key filter that fills up at its limit warns, without a load that couldn't help", async (t) => {
  const warnings: number[] = [];
  const { flush, load } = filterOver({ bytesMax: 2048, outgrown: (keys) => warnings.push(keys) });
  flush(orders(0, 1000));
  load();
  for (let keys = 1000; keys < 1900; keys += 100) flush(orders(keys, 100));
  t.same(warnings, [1400]);
});

t.test("if the system refuses the memory for a larger key filter, the smallest one is used", async (t) => {
  const { filter, flush, load, passing } = filterOver({ bytesMax: 2 ** 50 }, (key) =>
    key.endsWith("9999") ? 2 ** 60 : 1,
  );
  flush(orders(0, 10_000));
  load();
  t.equal(filter.bytes, 64);
  t.equal(passing(orders(0, 10_000)), 10_000);
});

t.test("a node's key filter takes at most a quarter of its memory, and at least 32 MiB", async (t) => {
  const MIB = 2 ** 20;
  const limitAt = (mebibytes: number) => filterLimits(() => undefined, mebibytes * MIB).bytesMax / MIB;
  t.same([64, 1024, 2000, 2048, 1_000_000].map(limitAt), [32, 256, 256, 512, 2048]);
});

t.test("on LevelDB, the key filter loads through several views, and is sized by the documents' tables", async (t) => {
  const options = { directory: t.testdir(), writeBufferBytes: 2 ** 20, cacheBytes: 2 ** 20 };
  const keys = Array.from({ length: 5000 }, () => documentKey("INV", randomUUID()));
  const written = await LevelDisk.open(options);
  const rows = keys.map((key) => ({ type: "put", key, value: seal(key, allocateRow(Buffer.from("x"))) }) as const);
  await promisify(written.write.bind(written))(rows);
  await written.close();
  // Opening moves the rows into a table.
  const disk = await LevelDisk.open(options);
  t.teardown(() => disk.close());
  for (const isStart of [true, false]) {
    const limits = { bytesMin: 64, bytesMax: 2 ** 20, sampleRows: 800, viewRows: 300 };
    const filter = new KeyFilter(limits, FILTERED_KEYS, { disk, isFlushing: () => false });
    if (isStart) filter.load();
    t.notOk(filter.isAbsent(documentKey("INV", "new")), "no key is absent before the filter is loaded");
    filter.refresh();
    await until(() => !filter.mayHaveWatchedKeys);
    t.equal(filter.bytes, 16_384);
    t.same(
      keys.filter((key) => filter.isAbsent(key)),
      [],
    );
  }
});

t.test("a view with a limit reports a block that LevelDB skipped before that limit", async (t) => {
  const options = { directory: t.testdir(), writeBufferBytes: 2 ** 20, cacheBytes: 2 ** 20 };
  const written = await LevelDisk.open(options);
  const rows = orders(0, 5000).map((key) => ({ type: "put", key, value: Buffer.alloc(40, key) }) as const);
  await promisify(written.write.bind(written))(rows);
  await written.close();
  const disk = await LevelDisk.open(options);
  t.teardown(() => disk.close());
  const table = readdirSync(options.directory).find((name) => name.endsWith(".ldb")) ?? "";
  // The first block now claims a length that its compressed data doesn't have.
  writeFileSync(join(options.directory, table), Buffer.alloc(16, 0x7f), { flag: "r+" });
  const view = disk.openView({ gte: "m1/r/", lt: "m1/r0" }, { keysOnly: true, limit: 100 });
  const next = promisify(view.next.bind(view));
  const page = await next(2 ** 20);
  t.equal(page.length, 100);
  t.not(page[0]?.[0], rows[0]?.key, "the block was skipped in silence");
  await t.rejects(next(2 ** 20), /corrupt/i);
  view.close();
});
