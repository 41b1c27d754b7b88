import t from "tap";
import type { DiskView } from "../../../src/raft/storage/disk.js";
import { LevelDisk } from "../../../src/raft/storage/leveldb/disk.js";
import { KeyFilter } from "../../../src/raft/storage/state/key-filter.js";
import { OverlayStateStore } from "../../../src/raft/storage/state/store.js";
import { documentKey } from "../../../src/sequence/machine/codec/row-keys.js";
import { inProcessCluster } from "../../cluster/harness/real-cluster.js";
import { fetch, until } from "../../cluster/harness/wait.js";

// The key filter lets a node skip the disk read for a document or idempotency key that it has never seen. It is loaded
// in the background at startup. Keys that are written during that load must still end up in it.

interface Identity {
  readonly document_ref?: string;
  readonly key?: string;
}

t.test("a node serves while its key filter loads, and every document keeps its number", async (t) => {
  const cluster = await inProcessCluster(t, { nodes: 1 });
  const draw = async ({ key, ...fields }: Identity) => {
    const headers = { "content-type": "application/json", ...(key && { "idempotency-key": key }) };
    const request = { method: "POST", headers, body: JSON.stringify({ prefix: "INV", ...fields }) };
    const response = await fetch(`${cluster.rest(1)}/api/v1/next`, request);
    return ((await response.json()) as { counter?: number }).counter;
  };
  const drawAll = async (identities: readonly Identity[]) => {
    const counters: (number | undefined)[] = [];
    for (const identity of identities) counters.push(await draw(identity));
    return counters;
  };
  const before = [{ document_ref: "before" }, { key: "before" }];
  const during = [{ document_ref: "during" }, { key: "during" }];
  t.same(await drawAll(before), [1, 2]);
  await cluster.kill(1, "SIGTERM");

  let release = () => {};
  const released = new Promise<void>((resolve) => {
    release = resolve;
  });
  // Makes the filter's scan of the disk wait until the test calls `release`.
  const { openView } = LevelDisk.prototype;
  t.capture(
    LevelDisk.prototype,
    "openView",
    function (this: LevelDisk, ...call: Parameters<typeof openView>): DiskView {
      const view = openView.apply(this, call);
      if (call[1]?.keysOnly !== true) return view;
      return { next: (...next) => void released.then(() => view.next(...next)), close: () => view.close() };
    },
  );
  const { load } = KeyFilter.prototype;
  const { loadFilter } = OverlayStateStore.prototype;
  const loading: { filter?: KeyFilter; store?: OverlayStateStore } = {};
  t.capture(KeyFilter.prototype, "load", function (this: KeyFilter) {
    loading.filter = this;
    load.call(this);
  });
  t.capture(OverlayStateStore.prototype, "loadFilter", function (this: OverlayStateStore) {
    loading.store = this;
    loadFilter.call(this);
  });
  await cluster.restart(1);
  const { filter, store } = loading as Required<typeof loading>;
  // A filter that is still loading never says that a key is absent.
  const isLoaded = () => filter.isAbsent(documentKey("INV", "never drawn"));

  t.same(await drawAll([...before, ...during]), [1, 2, 3, 4]);
  await until(() => store.overlayBytes === 0 && !store.flushing);
  t.notOk(isLoaded(), "the new rows have reached the disk during the load");
  release();
  await until(isLoaded);
  t.same(await drawAll([...before, ...during, { document_ref: "after" }]), [1, 2, 3, 4, 5]);
});
