import { request } from "node:http";
import t, { type Test } from "tap";
import { GetNextRequest, StreamNextRequest } from "../../../../src/generated/sequentialid/sequential_id.js";
import { until } from "../../../cluster/harness/wait.js";
import { startTestServer as startGrpcServer } from "../harness/grpc.js";
import { startTestServer as startRestServer } from "../harness/rest.js";
import { drawn, type ScriptedBackend } from "../harness/scripted-backend.js";

const ignore = () => undefined;

/** @param send starts a draw, and returns a function that disconnects its caller */
async function expectAbort(t: Test, backend: ScriptedBackend, send: () => () => void): Promise<void> {
  const isAborted = () => backend.proposeOptions[0]?.isAborted?.();
  backend.result = () => until(() => isAborted() === true).then(() => drawn);
  const disconnect = send();
  await until(() => backend.commands.length > 0);
  t.equal(isAborted(), false);
  disconnect();
  await t.resolves(until(() => isAborted() === true));
}

t.test("the backend learns that the caller of a REST draw has disconnected", async (t) => {
  const { app, backend } = await startRestServer(t);
  const port = await app.listenAt("127.0.0.1", 0);
  await expectAbort(t, backend, () => {
    const call = request(`http://127.0.0.1:${port}/api/v1/next/SG`).on("error", ignore).end();
    return () => call.destroy();
  });
});

t.test("the backend learns that the caller of a unary draw has cancelled it", async (t) => {
  const { client, backend } = await startGrpcServer(t);
  await expectAbort(t, backend, () => {
    const call = client.getNext(GetNextRequest.fromPartial({ prefix: "SG" }), ignore);
    return () => call.cancel();
  });
});

t.test("the backend learns that the stream of a draw was cancelled", async (t) => {
  const { client, backend } = await startGrpcServer(t);
  await expectAbort(t, backend, () => {
    const stream = client.streamNext().on("error", ignore);
    stream.write(StreamNextRequest.fromPartial({ draws: [{ requestId: "a", request: { prefix: "SG" } }] }));
    return () => stream.cancel();
  });
});
