import { runInNewContext } from "node:vm";
import t from "tap";
import { fetch, until } from "../cluster/harness/wait.js";
import { startServerWithKeys } from "../server/api/harness/rest-with-keys.js";
import { exampleOf } from "./page.js";

t.test("the browser's example loses no event if its stream closes before the first one", async (t) => {
  const { app, callRest, make } = await startServerWithKeys(t);
  const key = await make("page", "reader", { prefixes: ["INV"] });
  const origin = await app.listen({ host: "127.0.0.1", port: 0 });
  const opened: ClosedSource[] = [];
  /** An EventSource that has given up, as after a restart that made its ticket invalid. */
  class ClosedSource {
    static readonly CLOSED = 2;
    readonly readyState = ClosedSource.CLOSED;
    onerror = () => {};
    constructor(readonly url: string) {
      opened.push(this);
    }
  }
  const follow = runInNewContext(`${exampleOf("follow-events.js").replace("export ", "")}; follow`, {
    EventSource: ClosedSource,
    fetch: (path: string, init: RequestInit) => fetch(origin + path, init),
    setTimeout,
  });
  await callRest("POST", "/next", { prefix: "INV" });
  await follow(key, () => undefined);
  await callRest("POST", "/next", { prefix: "INV" });
  opened[0]?.onerror();
  await until(() => opened.length === 2);
  t.match(await (await fetch(origin + opened[1]?.url)).json(), { events: [{ first_full_number: "INV000002" }] });
});
