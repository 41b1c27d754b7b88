import { execFile } from "node:child_process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import t from "tap";
import { NumberingWorld } from "../sequence/world.js";
import { domainBackend } from "../server/api/harness/domain-backend.js";
import { startTestServer } from "../server/api/harness/grpc.js";

t.test("with OpenTelemetry's gRPC instrumentation, each draw is in its own request's trace", async (t) => {
  // The instrumentation patches gRPC for the whole process, so the program runs in its own.
  const program = fileURLToPath(new URL("traced-program.js", import.meta.url));
  const received: string[] = [];
  const { address } = await startTestServer(t, {
    backend: await domainBackend(t, new NumberingWorld()),
    tracing: {
      begin: (_name, parent = "") => {
        if (parent !== "") received.push(parent.split("-")[1] ?? "");
        return { traceparent: undefined, end: () => undefined };
      },
      record: () => undefined,
      stop: async () => undefined,
    },
  });
  const { stdout } = await promisify(execFile)(process.execPath, [program, address]);
  const traces = JSON.parse(stdout) as Readonly<Record<"sequential" | "concurrent", string[]>>;
  // The program makes 6 sequential draws and 30 concurrent ones, each in its own trace.
  t.equal(new Set(received).size, 36);
  t.strictSame(
    received.slice(0, 6),
    traces.sequential,
    "sequential draws are traced, even if a stream was open before tracing started",
  );
  t.strictSame(received.slice(6).sort(), traces.concurrent.sort(), "concurrent draws are traced");
});
