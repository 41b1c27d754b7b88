import t from "tap";
import { loadConfig } from "../../../src/server/config/config.js";
import { founderWarnings } from "../../../src/server/config/single-node-check.js";
import { fault } from "./config-fault.js";

t.test(
  "a missing or misspelt PEERS or JOIN doesn't create a single-node cluster if other settings suggest that the node has peers",
  (t) => {
    const evidence: readonly [NodeJS.ProcessEnv, string][] = [
      [{ NODE_ID: "2" }, 'NODE_ID is "2"'],
      [{ NODE_ID: "4", PEER: "4=10.0.0.4:7070" }, "PEER is set"],
      [{ ADVERTISE_ADDRESS: "folio-1" }, 'ADVERTISE_ADDRESS is "folio-1"'],
      [{ ADVERTISE_ADDRESS: "auto" }, 'ADVERTISE_ADDRESS is "auto"'],
      [{ NODE_ID: "1", PEERS: "", PEER: "1=10.0.0.1:7070,2=10.0.0.2:7070" }, "PEER is set"],
      [{ FOLIO_PEERS: "1=10.0.0.1:7070,2=10.0.0.2:7070" }, "FOLIO_PEERS is set"],
      [{ JION: "10.0.0.1:7070" }, "JION is set"],
    ];
    for (const [env, why] of evidence) {
      const { variable, message } = fault(env);
      t.equal(variable, "PEERS", why);
      t.match(message, `PEERS and JOIN are empty, but ${why}; expected all nodes of a new cluster in PEERS`);
    }
    t.match(
      fault({ NODE_ID: "2" }).message,
      /To run a single node, list only the node itself: PEERS=1=127\.0\.0\.1:7070, with its own/,
    );
    t.end();
  },
);

t.test("a node with no peer settings reports that it is running as a single-node cluster", (t) => {
  const alone = [{ NODE_ID: "1" }, { HOST: "localhost" }, { HOST: "0.0.0.0" }, { ADVERTISE_ADDRESS: "::1" }];
  for (const env of [...alone, { PEER_PORT: "0" }, { PORT: "8081", GRPC_PORT: "9091", DATA_DIR: "/data" }]) {
    const config = loadConfig(env);
    t.strictSame(config.peers, [{ id: 1, address: "127.0.0.1:7070" }]);
    t.match(founderWarnings(config, env), [/PEERS and JOIN are empty: .* creates its own cluster/]);
  }
  t.strictSame(loadConfig({ PEER_PORT: "7071" }).peers, [{ id: 1, address: "127.0.0.1:7071" }]);
  t.end();
});

t.test("an initial member is warned if PEERS lists it with a port other than its own", (t) => {
  const peers = { NODE_ID: "2", PEERS: "1=10.0.0.1:7070,2=10.0.0.2:7071" };
  t.match(founderWarnings(loadConfig(peers), peers), [/PEERS lists this node at 10\.0\.0\.2:7071, .* PEER_PORT 7070/]);
  t.strictSame(founderWarnings(loadConfig({ ...peers, PEER_PORT: "7071" }), peers), []);
  const joiner = { NODE_ID: "2", JOIN: "10.0.0.1:7070" };
  t.strictSame(founderWarnings(loadConfig(joiner), joiner), []);
  t.end();
});
