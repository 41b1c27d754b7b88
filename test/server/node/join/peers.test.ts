import t from "tap";
import { loadConfig } from "../../../../src/server/config/config.js";
import { ownPeerAddress } from "../../../../src/server/node/join/membership.js";

t.test("a node advertises its PEERS address, even behind a mapped port", (t) => {
  const advertised = (env: NodeJS.ProcessEnv) => ownPeerAddress(loadConfig(env));
  const mapped = { NODE_ID: "2", PEERS: "1=hosta:17071,2=hosta:17072,3=[2001:db8::3]:17073" };
  t.equal(advertised({ HOST: "0.0.0.0", ...mapped }), "hosta:17072");
  t.equal(advertised({ HOST: "0.0.0.0", ADVERTISE_ADDRESS: "hosta", ...mapped }), "hosta:17072");
  t.equal(advertised({ HOST: "::", ...mapped, NODE_ID: "3" }), "[2001:db8::3]:17073");
  t.equal(
    advertised({ HOST: "0.0.0.0", ADVERTISE_ADDRESS: "10.0.0.2", ...mapped }),
    "10.0.0.2:7070",
    "a different ADVERTISE_ADDRESS takes precedence",
  );
  t.equal(advertised({ HOST: "10.0.0.4", JOIN: "hosta:17071", NODE_ID: "4", PEER_PORT: "7074" }), "10.0.0.4:7074");
  t.end();
});
