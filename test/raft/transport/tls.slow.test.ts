import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import { status } from "@grpc/grpc-js";
import t, { type Test } from "tap";
import { JOINER_NAME } from "../../../src/lib/tls/node-names.js";
import { type PeerSecurity, PLAIN_PEERS, SecurePeers } from "../../../src/raft/transport/grpc/tls.js";
import { DIALLER_OPTIONS, identify, PEER_SERVICE } from "../../../src/raft/transport/protocol.js";
import { certify, certifyNode, putFiles, testAuthority, type Watched, watched } from "../../lib/certificates.js";
import { GrpcWorld } from "./grpc-world.js";
import { connect, forward, meet, type Site, Witness } from "./witness.js";

const { authority, cert: ca } = await testAuthority();

/** Sets up nodes 1 to 3 with certificates from the same CA. A test can add or replace certificates through `files`. */
async function world(t: Test) {
  const files = new Map<number, Watched>();
  for (const id of [1, 2, 3]) files.set(id, await watched(t, `node-${id}`, await certifyNode(authority, id), ca));
  const securityOf = (id: number): PeerSecurity => {
    const found = files.get(id);
    return found === undefined ? PLAIN_PEERS : new SecurePeers({ certificates: found.watch, isChangingOver: false });
  };
  const nodes = new GrpcWorld(securityOf);
  t.teardown(() => nodes.end());
  return { nodes, files, start: (id: number) => nodes.start(id, new Witness()) };
}

/** Opens a peer stream with these TLS settings, as node `as` dialling node `to`. Returns OK, or the gRPC error. */
function exchange(address: string, security: PeerSecurity, { as, to }: { readonly as: number; readonly to: number }) {
  const client = security.open(address, DIALLER_OPTIONS, to);
  const { path, requestSerialize, responseDeserialize } = PEER_SERVICE.exchange;
  const call = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, identify(as));
  return new Promise<{ readonly code: number; readonly details: string }>((resolve) => {
    call.on("metadata", () => resolve({ code: status.OK, details: "let in" }));
    call.on("error", (error: Error & { code: number; details: string }) => resolve(error));
    call.on("data", () => undefined);
  }).finally(() => {
    call.cancel();
    client.close();
  });
}

/** Connects two nodes, and waits until a message has arrived in each direction. */
async function speak(one: Site, two: Site): Promise<void> {
  await connect(one, two);
  one.transport.send(two.id, [forward(1, 100_000)]);
  two.transport.send(one.id, [forward(2)]);
  await Promise.all([one, two].map(({ witness }) => witness.until(() => witness.messages.length > 0)));
}

t.test("nodes with certificates from the same CA connect, and can be called by address", async (t) => {
  const { nodes, start } = await world(t);
  const [one, two] = [await start(1), await start(2)];
  await speak(one, two);
  t.match(await nodes.calls.describe(two.address, 5000), { version: "test" });
});

t.test("a node whose id doesn't match its certificate is rejected", async (t) => {
  const { files, start } = await world(t);
  const one = await start(1);
  const second = files.get(2);
  if (second === undefined) throw new Error("node 2 has files");
  const peers = new SecurePeers({ certificates: second.watch, isChangingOver: false });
  t.match(await exchange(one.address, peers, { as: 2, to: 1 }), { code: status.OK });
  t.match(await exchange(one.address, peers, { as: 3, to: 1 }), {
    code: status.UNAUTHENTICATED,
    details: /certificate is not node 3's/,
  });
  t.equal(one.witness.count("connected 3"), 0);
});

t.test(
  "a peer connection is rejected if it uses plaintext, no certificate, an API client's certificate or an untrusted CA",
  async (t) => {
    const { start } = await world(t);
    const one = await start(1);
    const other = await testAuthority();
    const caller = await watched(t, "caller", await certify(authority, "erp.example"), ca);
    const stranger = await watched(t, "stranger", await certifyNode(other.authority, 2), ca);
    for (const { watch } of [caller, stranger]) {
      const peers = new SecurePeers({ certificates: watch, isChangingOver: false });
      t.match(await exchange(one.address, peers, { as: 2, to: 1 }), { code: status.UNAVAILABLE });
    }
    t.match(await exchange(one.address, PLAIN_PEERS, { as: 2, to: 1 }), { code: status.UNAVAILABLE });
    const [host, port] = one.address.split(":");
    const closed = await new Promise<string>((resolve) => {
      const socket = connectTls({
        host,
        port: Number(port),
        ca,
        ALPNProtocols: ["h2"],
        checkServerIdentity: () => undefined,
      });
      socket.on("error", (error: NodeJS.ErrnoException) => resolve(String(error.code)));
      socket.on("close", () => resolve("closed"));
      socket.resume();
    });
    t.match(closed, /CERTIFICATE_REQUIRED|ECONNRESET|closed/);
    t.strictSame(one.witness.log, []);
  },
);

t.test("a dialling node rejects a peer that presents another node's certificate", async (t) => {
  const { files, start } = await world(t);
  const two = await start(2);
  const first = files.get(1);
  if (first === undefined) throw new Error("node 1 has files");
  const peers = new SecurePeers({ certificates: first.watch, isChangingOver: false });
  t.match(await exchange(two.address, peers, { as: 1, to: 3 }), {
    code: status.UNAVAILABLE,
    details: /node-3\.folio/,
  });
  t.match(await exchange(two.address, peers, { as: 1, to: 2 }), { code: status.OK });
});

t.test("a joining node's certificate is valid only for automatically assigned node ids", async (t) => {
  const { nodes, files, start } = await world(t);
  const one = await start(1);
  files.set(10_000, await watched(t, "joiner", await certify(authority, JOINER_NAME), ca));
  const joiner = await nodes.start(10_000, new Witness());
  await speak(one, joiner);
  const shown = files.get(10_000);
  if (shown === undefined) throw new Error("the joiner has no certificate files");
  const peers = new SecurePeers({ certificates: shown.watch, isChangingOver: false });
  t.match(await exchange(one.address, peers, { as: 10_001, to: 1 }), { code: status.OK });
  // Automatically assigned ids begin at 10 000.
  for (const as of [2, 9999]) {
    t.match(await exchange(one.address, peers, { as, to: 1 }), { code: status.UNAUTHENTICATED });
    t.match(await exchange(joiner.address, peers, { as: 10_001, to: as }), { code: status.UNAVAILABLE });
  }
});

t.test("new certificate files are used for the next connection, but an incomplete update is ignored", async (t) => {
  const { files, start } = await world(t);
  const one = await start(1);
  const first = files.get(1);
  if (first === undefined) throw new Error("node 1 has files");
  const shown = () =>
    new Promise<{ readonly serial: string; readonly version: string | null }>((resolve, reject) => {
      const { cert, key } = first.watch.current;
      const [host, port] = one.address.split(":");
      const checkServerIdentity = () => undefined;
      const options = { host, port: Number(port), ca, cert, key, ALPNProtocols: ["h2"], checkServerIdentity };
      const socket = connectTls(options, () => {
        resolve({ serial: socket.getPeerCertificate().serialNumber, version: socket.getProtocol() });
        socket.destroy();
      });
      socket.on("error", reject);
    });
  const before = await shown();
  const next = await certifyNode(authority, 1);
  await writeFile(join(first.folder, "tls.crt"), next.cert);
  await first.watch.reread();
  t.same(await shown(), before);
  t.match(first.notices, [/keeping the current ones.*not the key/]);
  await rm(join(first.folder, "tls.key"));
  await first.watch.reread();
  t.same(await shown(), before);
  await putFiles(first.folder, next, ca);
  await first.watch.reread();
  const after = await shown();
  t.not(after.serial, before.serial);
  t.equal(after.version, "TLSv1.3");
  const [host, port] = one.address.split(":");
  const older = await new Promise<string>((resolve) => {
    const options = {
      host,
      port: Number(port),
      ca,
      maxVersion: "TLSv1.2",
      checkServerIdentity: () => undefined,
    } as const;
    const socket = connectTls({ ...options, ...next }, () => resolve("taken"));
    socket.on("error", (error: NodeJS.ErrnoException) => resolve(String(error.code)));
  });
  t.match(older, /PROTOCOL_VERSION|ECONNRESET/, "the minimum TLS version still applies after the reload");
});

t.test("streams close once the peer's CA is no longer trusted", async (t) => {
  const { files, start } = await world(t);
  const [one, two] = [await start(1), await start(2)];
  await speak(one, two);
  const other = await testAuthority();
  const first = files.get(1);
  if (first === undefined) throw new Error("node 1 has files");
  await putFiles(first.folder, await certifyNode(other.authority, 1), other.cert);
  await first.watch.reread();
  await Promise.all([one.witness.untilSaw("disconnected 2"), two.witness.untilSaw("disconnected 1")]);
  t.equal(one.witness.count("connected 2"), 1);
});

t.test("nodes switch to TLS one at a time without losing contact, then reject plaintext", async (t) => {
  // What a node accepts. "both" is the transitional setting, in which it has TLS but still allows plaintext.
  type Speech = "plain" | "both" | "TLS";
  const speech = new Map<number, Speech>([1, 2].map((id) => [id, "plain"]));
  const files = new Map<number, Watched>();
  for (const id of speech.keys()) files.set(id, await watched(t, `node-${id}`, await certifyNode(authority, id), ca));
  const nodes = new GrpcWorld((id) => {
    const certificates = files.get(id)?.watch;
    if (speech.get(id) === "plain" || certificates === undefined) return PLAIN_PEERS;
    return new SecurePeers({ certificates, isChangingOver: speech.get(id) === "both" });
  });
  t.teardown(() => nodes.end());
  let [one, two] = [await nodes.start(1, new Witness()), await nodes.start(2, new Witness())];
  await speak(one, two);
  for (const next of ["both", "TLS"] as const) {
    for (const id of speech.keys()) {
      speech.set(id, next);
      await (id === 1 ? one : two).transport.stop();
      const other = id === 1 ? two : one;
      const met = other.witness.count(`connected ${id}`);
      const restarted = await nodes.start(id, new Witness());
      meet(restarted, other);
      await other.witness.untilSaw(`connected ${id}`, met + 1);
      other.witness.messages.length = 0;
      await speak(restarted, other);
      [one, two] = id === 1 ? [restarted, two] : [one, restarted];
      t.pass(`node ${id} switched to ${next}`);
    }
  }
  t.match(await exchange(one.address, PLAIN_PEERS, { as: 2, to: 1 }), { code: status.UNAVAILABLE });
});
