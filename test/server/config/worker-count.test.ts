import { syncBuiltinESMExports } from "node:module";
import os from "node:os";
import t from "tap";
import { workerCount, workerCountFor } from "../../../src/server/config/worker-count.js";

const GIBIBYTE = 2 ** 30;

t.test("by default, the worker count is based on the CPUs that the main process doesn't need", async (t) => {
  t.strictSame(
    [1, 2, 3.9].map((processors) => workerCountFor(processors)),
    [0, 0, 0],
  );
  t.strictSame(
    [4, 7, 8, 128].map((processors) => workerCountFor(processors)),
    [2, 2, 3, 3],
  );
  t.equal(workerCountFor(16, GIBIBYTE / 2), 0, "a container with little memory gets no workers");
  t.equal(workerCountFor(16, GIBIBYTE), 3);
});

t.test("the automatic worker count uses the processors and the memory limit that Node reports", async (t) => {
  let memory = 0;
  t.capture(os, "availableParallelism", () => 8);
  t.capture(process, "constrainedMemory", () => memory);
  syncBuiltinESMExports();
  const settings = { frontProcesses: "auto", rateLimitEnabled: false, exportsTelemetry: false } as const;
  t.equal(workerCount(settings, "linux"), 3);
  memory = GIBIBYTE / 2;
  t.equal(workerCount(settings, "linux"), 0);
});

t.test(
  "an explicit worker count is honoured, except on Windows or when rate limiting or tracing is enabled",
  async (t) => {
    const settings = { frontProcesses: 5, rateLimitEnabled: false, exportsTelemetry: false };
    t.equal(workerCount(settings, "linux"), 5);
    t.equal(workerCount(settings, "win32"), 0);
    t.equal(workerCount({ ...settings, rateLimitEnabled: true }, "linux"), 0);
    t.equal(workerCount({ ...settings, exportsTelemetry: true }, "linux"), 0);
  },
);
