import { fillStores } from "../../../src/raft/data-dir/fill-stores.js";
import { closeStores, openStores } from "../../../src/raft/data-dir/open-stores.js";
import { writeLog } from "../../../src/raft/offline/stores.js";

/** Tells another process to fill new stores in a folder, as a restore does, or to open them, as a node does. */
export interface Order {
  readonly kind: "fill" | "open";
  readonly dataDir: string;
}

/** This process's reply. After "holds" it keeps the stores open until it gets another message. */
export type Report =
  | { readonly kind: "holds"; readonly storeId: string }
  | { readonly kind: "done"; readonly storeId: string }
  | { readonly kind: "failed"; readonly message: string };

/** The Raft term that "fill" writes, by which a test recognises the filled store. */
export const FILLED_TERM = 7;

function report(told: Report): void {
  process.send?.(told);
}

function released(): Promise<void> {
  return new Promise((resolve) => {
    process.once("message", () => resolve());
  });
}

async function execute({ kind, dataDir }: Order): Promise<void> {
  const place = { dataDir, nodeId: 1, notice: () => undefined };
  if (kind === "open") {
    const stores = await openStores(place);
    const { storeId } = stores.log;
    report({ kind: "holds", storeId });
    await released();
    await closeStores(stores);
    report({ kind: "done", storeId });
    return;
  }
  const storeId = await fillStores(place, async ({ log }) => {
    await writeLog(log, { hardState: { term: FILLED_TERM, votedFor: 1 }, entries: [] });
    report({ kind: "holds", storeId: log.storeId });
    await released();
    return log.storeId;
  });
  report({ kind: "done", storeId });
}

async function serve(): Promise<void> {
  for (;;) {
    const order = await new Promise<Order>((resolve) => {
      process.once("message", (message) => resolve(message as Order));
    });
    await execute(order).catch((error: unknown) => report({ kind: "failed", message: String(error) }));
  }
}

void serve();
