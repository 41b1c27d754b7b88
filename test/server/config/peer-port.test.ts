import t from "tap";
import { loadConfig } from "../../../src/server/config/config.js";
import { peerHost, requirePeerTls } from "../../../src/server/config/peer-port.js";

const FOUNDER = { HOST: "10.0.0.1", PEERS: "1=10.0.0.1:7070,2=10.0.0.2:7070,3=10.0.0.3:7070" };
const JOINER = { HOST: "10.0.0.4", NODE_ID: "4", JOIN: "10.0.0.1:7070" };
const STORE = { ...JOINER, HOST: "0.0.0.0", ADVERTISE_ADDRESS: "store-s1", STORE_ID: "s1", STORE_PORT: "8083" };
const BEYOND_LOOPBACK = [FOUNDER, { ...FOUNDER, HOST: "::" }, JOINER, STORE, { HOST: "10.0.0.1" }];

const check = (env: NodeJS.ProcessEnv) => () => requirePeerTls(loadConfig(env));

t.test("a peer port beyond loopback needs PEER_TLS_DIR or ALLOW_PLAIN_PEERS, whatever keys are set", async (t) => {
  const message = /^PEER_TLS_DIR is empty, so anyone who reaches .*:7070 .*folio certs.*ALLOW_PLAIN_PEERS=true/;
  for (const env of BEYOND_LOOPBACK) {
    for (const more of [{}, { API_KEYS: "a-key", TLS_DIR: "/tls" }, { ALLOW_ANONYMOUS: "true" }]) {
      t.throws(check({ ...env, ...more }), { variable: "PEER_TLS_DIR", message });
    }
    t.doesNotThrow(check({ ...env, PEER_TLS_DIR: "/tls" }));
    t.doesNotThrow(check({ ...env, ALLOW_PLAIN_PEERS: "true" }));
  }
});

t.test("TLS_OPTIONAL admits nodes without a certificate, so it needs ALLOW_PLAIN_PEERS too", async (t) => {
  const switching = { PEER_TLS_DIR: "/tls", TLS_OPTIONAL: "true" };
  const message = /Remove TLS_OPTIONAL, or set ALLOW_PLAIN_PEERS=true/;
  t.throws(check({ ...FOUNDER, ...switching }), { variable: "TLS_OPTIONAL", message });
  t.doesNotThrow(check({ ...FOUNDER, ...switching, ALLOW_PLAIN_PEERS: "true" }));
  t.doesNotThrow(check(switching), "on loopback");
});

t.test("only a node without other nodes is told that it can keep its peer port on loopback", async (t) => {
  t.throws(check({ HOST: "10.0.0.1" }), { message: /A single node needs neither with HOST=0\.0\.0\.0/ });
  for (const env of [FOUNDER, JOINER, { ...FOUNDER, PEERS: "1=10.0.0.1:7070" }]) {
    t.throws(check(env), { message: /can reach that port\.$/ });
  }
});

t.test("a node that advertises loopback binds its peer port there, and needs neither setting", async (t) => {
  for (const [env, bound] of [
    [{}, "127.0.0.1"],
    [{ HOST: "0.0.0.0" }, "127.0.0.1"],
    [{ HOST: "::", PEERS: "1=[::1]:7070" }, "::1"],
    [{ HOST: "0.0.0.0", PEERS: "1=127.0.0.2:7070,2=127.0.0.3:7070" }, "127.0.0.2"],
    [{ HOST: "10.0.0.1", ADVERTISE_ADDRESS: "localhost" }, "localhost"],
    [{ HOST: "localhost", ADVERTISE_ADDRESS: "127.0.0.1" }, "localhost"],
  ] as const) {
    t.equal(peerHost(loadConfig(env)), bound);
    t.doesNotThrow(check(env));
  }
  t.equal(peerHost(loadConfig({ ...FOUNDER, HOST: "0.0.0.0" })), "0.0.0.0");
});
