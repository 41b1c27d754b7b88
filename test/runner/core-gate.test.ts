import { setImmediate as nextTurn } from "node:timers/promises";
import t from "tap";
import { CoreGate } from "./core-gate.js";

t.test("the test runner runs one test file for each core, and more only while cores are idle", async (t) => {
  const samples: ((idleCores: number) => void)[] = [];
  const gate = new CoreGate(2, () => new Promise((resolve) => samples.push(resolve)));
  const running: (() => void)[] = [];
  const measure = async (idleCores: number) => {
    for (const sample of samples.splice(0)) sample(idleCores);
    await nextTurn();
  };
  const files = [1, 2, 3, 4, 5].map(() => gate.run(() => new Promise<void>((end) => running.push(end))));

  await measure(0.1);
  t.equal(running.length, 2, "busy cores admit no further file");
  await measure(1.5);
  t.equal(running.length, 3);
  for (const end of running.splice(0)) end();
  await nextTurn();
  await measure(0);
  t.equal(running.length, 2, "the last two start, however busy other programs keep the cores");
  for (const end of running) end();
  await Promise.all(files);
});
