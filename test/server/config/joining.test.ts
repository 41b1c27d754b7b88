import t from "tap";
import { loadConfig } from "../../../src/server/config/config.js";

const joining = { NODE_ID: "4", JOIN: "10.0.0.1:7070", HOST: "10.0.0.4" };

t.test(
  "with AUTO_REJOIN, the same PEERS and JOIN settings work for both initial members and nodes added later",
  async (t) => {
    const shared = { AUTO_REJOIN: "true", PEERS: "1=a:7070,2=b:7070", JOIN: "c:7070", LEARNER_EXPIRY_MS: "0" };
    const founder = loadConfig({ ...shared, NODE_ID: "2" });
    t.same([founder.peers.length, founder.join, founder.otherAddresses], [2, [], ["c:7070"]]);
    const joiner = loadConfig({ ...shared, NODE_ID: "3" });
    t.same([joiner.peers, joiner.join, joiner.learnerExpiryMs], [[], ["a:7070", "b:7070", "c:7070"], 0]);
  },
);

t.test("OTHER_PEERS adds addresses to probe, without turning an initial member into a joining node", async (t) => {
  const founder = { PEERS: "1=a:7070,2=b:7070", OTHER_PEERS: "c:7070" };
  for (const AUTO_REJOIN of ["true", "false"]) {
    const { peers, join, otherAddresses } = loadConfig({ ...founder, AUTO_REJOIN });
    t.same([peers.length, join, otherAddresses], [2, [], ["c:7070"]]);
  }
  t.throws(() => loadConfig({ ...founder, OTHER_PEERS: "3=c:7070" }), /^OTHER_PEERS contains .*host:port/);
});

t.test("a joining node doesn't create a cluster, and becomes a voter by default", (t) => {
  const config = loadConfig({ ...joining, JOIN: "folio-1:7070, [::1]:7071,folio-1:7070" });
  t.match(config, { nodeId: 4, peers: [], voter: true, leave: false, dataDir: "./data/node-4" });
  t.strictSame(config.join, ["folio-1:7070", "[::1]:7071"], "duplicate addresses are removed");
  const learner = loadConfig({
    NODE_ID: "auto",
    JOIN: "10.0.0.1:7070",
    HOST: "10.0.0.4",
    DATA_DIR: "/data",
    VOTER: "false",
    LEAVE: "true",
  });
  t.match(learner, { nodeId: "auto", voter: false, leave: true, dataDir: "/data" });
  t.end();
});
