import { setImmediate as turn } from "node:timers/promises";
import t from "tap";
import { yieldToEventLoop } from "../../../../src/server/api/rest/scheduler.js";

t.test("long-running work is split into slices that run in order and yield to other work in between", async (t) => {
  const done: string[] = [];
  let isOver = false;
  const others = (async () => {
    for (; !isOver; await turn()) if (done.at(-1) !== "other") done.push("other");
  })();
  await Promise.all(["a", "b", "c"].map((name) => yieldToEventLoop().then(() => done.push(name))));
  isOver = true;
  await others;
  t.equal(done.join(" "), "other a other b other c");
  await yieldToEventLoop();
  t.pass("work that yields later also resumes");
});
