import { createServer, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { buffer } from "node:stream/consumers";
import { Server, type ServerWritableStream } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import { FolioRestClient } from "../../src/client/rest/client.js";
import { sendForFile } from "../../src/client/rest/core.js";
import {
  type ExportRecordsRequest,
  type ExportRecordsResponse,
  SequentialIDServiceService,
} from "../../src/generated/sequentialid/sequential_id.js";
import { fetch, once } from "../cluster/harness/wait.js";
import { draw, NumberingWorld } from "../sequence/world.js";
import { domainBackend } from "../server/api/harness/domain-backend.js";
import { ADMIN, startTestServer } from "../server/api/harness/rest.js";
import { failureOf, openClient } from "../support/client.js";
import { listenOnLoopback } from "../support/grpc-port.js";

// A proxy can end a truncated response cleanly, so a client couldn't tell that a file is incomplete. If the client
// accepts the media type MARKED, the node therefore appends END to the file.

/** Copied instead of imported, so that the test fails if either changes: released clients and nodes depend on both. */
const MARKED = "application/vnd.folio.download";
const END = "\0folio: end of download\0";

const clientOf = (server: string) => new FolioRestClient({ servers: [server], retry: { attemptsMax: 1 } });
const download = async (server: string, path: string) => buffer((await clientOf(server).download(path)).chunks);

/** A gateway that ends every response cleanly. */
async function gateway(t: Test, respond: (response: ServerResponse) => void): Promise<string> {
  const server = createServer((_request, response) => respond(response));
  t.teardown(() => server.close().closeAllConnections());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

t.test("a node marks a download's end only on request, and the client saves the bytes without the mark", async (t) => {
  const world = new NumberingWorld();
  for (let entry = 0; entry < 100; entry++) world.apply(draw("INV"));
  const { app } = await startTestServer(t, { backend: await domainBackend(t, world) });
  const origin = `http://127.0.0.1:${await app.listenAt("127.0.0.1", 0)}`;
  const exports = ["", "?format=csv", "?format=xlsx", "?to=2020-01-01T00:00:00Z"].map((query) => `export/INV${query}`);
  for (const path of [...exports, "cluster/backup"]) {
    const url = new URL(`/api/v1/${path}`, origin);
    const get = async (accept: string) =>
      Buffer.from(await (await fetch(url, { headers: { ...ADMIN, accept } })).arrayBuffer());
    const [plain, marked] = [await get("*/*"), await get(MARKED)];
    const saved = await sendForFile(
      new URL(origin),
      { path: `api/v1/${path}`, headers: ADMIN, timeoutMs: 60_000 },
      (file) => new Response(file.body).arrayBuffer(),
    );
    t.equal(marked.subarray(plain.length).toString(), END, path);
    t.equal(saved.byteLength, plain.length, path);
    // A workbook contains the time at which it was written.
    if (!path.endsWith("xlsx")) t.ok(plain.equals(Buffer.from(saved)), path);
  }
});

t.test("a download fails wherever it is cut, even between two records or within the mark", async (t) => {
  const file = '{"record":1}\n{"record":2}\n';
  const whole = file + END;
  let length = 0;
  const server = await gateway(t, (response) => {
    response.writeHead(200, { "content-type": MARKED });
    for (const character of whole.slice(0, length)) response.write(character);
    response.end();
  });
  for (; length < whole.length; length++) {
    t.match((await failureOf(t, download(server, "/export/INV"), "NOT_EXECUTED")).message, /ended early/);
  }
  t.equal(String(await download(server, "/export/INV")), file);
});

t.test("a download without a mark, as through a gateway that replaces Accept, is saved as it is", async (t) => {
  const server = await gateway(t, (response) => response.writeHead(200, { "content-type": "text/csv" }).end("a,b\r\n"));
  t.equal(String(await download(server, "/export/INV")), "a,b\r\n");
});

t.test("a page of a list that ends early is an error, not a shorter list", async (t) => {
  const server = await gateway(t, (response) =>
    response.writeHead(200, { "content-type": "application/json" }).end('{"next":null,"records":[{"record":1}'),
  );
  await failureOf(t, clientOf(server).call({ method: "GET", path: "/audit", repeatability: "read" }));
});

t.test("an export over gRPC continues after a stream that ends early with the status OK", async (t) => {
  const server = new Server();
  t.teardown(() => server.forceShutdown());
  const exportRecords = (call: ServerWritableStream<ExportRecordsRequest, ExportRecordsResponse>) => {
    call.write(call.request.after === "" ? { records: ["1"], next: "1-2" } : { records: ["2"], next: "" });
    call.end();
  };
  server.addService({ exportRecords: SequentialIDServiceService.exportRecords }, { exportRecords });
  const client = openClient(t, { addresses: [`127.0.0.1:${await listenOnLoopback(server)}`] });
  const records: string[] = [];
  for await (const record of client.exportRecords("INV")) records.push(record);
  t.same(records, ["1", "2"]);
});
