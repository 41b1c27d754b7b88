import t from "tap";
import { until } from "../../../cluster/harness/wait.js";
import { garbageCollector } from "../../../support/garbage-collector.js";
import { create, startStockServer } from "./stock-edge.js";

const URLS = ["/v1/inventory/events?offset=1&wait=1", "/api/v1/stock/changes?after=0&wait_seconds=1&product_id=A"];

t.test("a long poll for stock changes ends at its timeout, even after a garbage collection", async (t) => {
  const collectGarbage = garbageCollector();
  const edge = await startStockServer(t);
  await create(edge, ["A", 3]);
  const pending = new Set(URLS);
  const polls = URLS.map((url) => edge.call("GET", url).finally(() => pending.delete(url)));
  const haveEnded = () => {
    collectGarbage();
    return pending.size === 0;
  };
  await until(haveEnded, { what: () => `${[...pending].join(" and ")} to end` });
  t.match(await Promise.all(polls), [{ status: 200 }, { status: 200 }]);
});
