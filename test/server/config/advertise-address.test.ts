import t from "tap";
import { loadConfig } from "../../../src/server/config/config.js";

t.test("ADVERTISE_ADDRESS=auto resolves to the machine's first non-loopback IPv4 address", (t) => {
  const interfaces = {
    lo: [{ address: "127.0.0.1", internal: true }],
    eth0: [
      { address: "fe80::1", internal: false },
      { address: "172.18.0.7", internal: false },
    ],
    eth1: [{ address: "10.0.0.1", internal: false }],
  };
  const founder = { ADVERTISE_ADDRESS: "auto", PEERS: "1=folio-1:7070" };
  t.equal(loadConfig(founder, () => interfaces).advertiseAddress, "172.18.0.7");
  t.equal(
    loadConfig({ NODE_ID: "4", JOIN: "10.0.0.1:7070", HOST: "0.0.0.0", ADVERTISE_ADDRESS: "auto" }, () => interfaces)
      .advertiseAddress,
    "172.18.0.7",
  );
  const { lo } = interfaces;
  t.throws(() => loadConfig(founder, () => ({ lo })), {
    name: "ConfigError",
    variable: "ADVERTISE_ADDRESS",
    message: /only has a loopback IPv4 address/,
  });
  t.end();
});
