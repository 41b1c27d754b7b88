import { type AddressInfo, createServer } from "node:net";
import pg from "pg";
import t from "tap";
import { connectWithBinding } from "../../../src/tools/number-rows/channel-binding.js";
import { once, within } from "../../cluster/harness/wait.js";

/** PostgreSQL's message that asks for one kind of login. */
function loginRequest(kind: number, details = ""): Buffer {
  const header = Buffer.alloc(9, "R");
  header.writeInt32BE(8 + details.length, 1);
  header.writeInt32BE(kind, 5);
  return Buffer.concat([header, Buffer.from(details)]);
}

const REQUESTS = {
  "the plain password": loginRequest(3),
  "an MD5 hash": loginRequest(5, "salt"),
  "SCRAM without binding": loginRequest(10, "SCRAM-SHA-256\0\0"),
};

for (const [name, request] of Object.entries(REQUESTS)) {
  t.test(`a server that asks for ${name} gets no answer`, async (t) => {
    const server = createServer().listen(0, "127.0.0.1");
    t.teardown(() => server.close());
    await once(server, "listening");
    const answer = new Promise<string>((resolve) => {
      server.once("connection", (socket) => {
        socket.on("error", () => undefined).once("close", () => resolve(""));
        socket.once("data", () => {
          socket.write(request);
          socket.once("data", (chunk) => {
            resolve(String(chunk));
            socket.destroy();
          });
        });
      });
    });
    const { port } = server.address() as AddressInfo;
    const client = new pg.Client({ host: "127.0.0.1", port, user: "erp", password: "secret", ssl: false });
    await t.rejects(connectWithBinding(client.on("error", () => undefined)), /needs a login with SCRAM over TLS/);
    t.equal(await within("the connection to end", answer), "");
  });
}
