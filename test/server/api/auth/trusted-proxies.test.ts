import fc from "fast-check";
import t from "tap";
import { TrustedProxies } from "../../../../src/server/api/auth/trusted-proxies.js";
import { holds } from "../../../sequence/holds.js";

const proxies = new TrustedProxies(["10.0.0.0/8", "192.0.2.1", "::1", "fd00::/8"]);

t.test("a proxy is matched by address or network, in any socket address notation", (t) => {
  for (const address of ["10.1.2.3", "::ffff:10.1.2.3", "192.0.2.1", "::1", "fd12::7", "10.1.2.3:4711", "[::1]:4711"]) {
    t.ok(proxies.has(address), address);
  }
  for (const address of ["11.1.2.3", "192.0.2.2", "::2", "fe80::1%eth0", "", "proxy", "10.1.2", "::ffff:11.1.2.3"]) {
    t.notOk(proxies.has(address), address);
  }
  t.end();
});

t.test("the caller's address is taken from the last trusted proxy in the forwarding chain", (t) => {
  // Each row has the socket's peer address, the X-Forwarded-For header, and the expected caller.
  const cases: readonly (readonly [string, string | undefined, string])[] = [
    ["10.0.0.1", "203.0.113.7", "203.0.113.7"],
    ["10.0.0.1", "203.0.113.7, 10.0.0.2", "203.0.113.7"],
    ["10.0.0.1", "1.1.1.1, 203.0.113.7, 10.0.0.2", "203.0.113.7"],
    ["10.0.0.1", "203.0.113.7:50123", "203.0.113.7"],
    ["10.0.0.1", "[2001:db8::7]:50123", "2001:db8::7"],
    ["10.0.0.1", "2001:db8::7", "2001:db8::7"],
    ["10.0.0.1", undefined, "10.0.0.1"],
    ["10.0.0.1", "unknown", "10.0.0.1"],
    ["10.0.0.1", "", "10.0.0.1"],
    ["10.0.0.1", "10.0.0.3,10.0.0.2", "10.0.0.3"],
    ["203.0.113.9", "203.0.113.7", "203.0.113.9"],
  ];
  for (const [peer, forwardedFor, caller] of cases) {
    t.equal(proxies.clientAddress(peer, forwardedFor), caller, `${peer} with ${forwardedFor}`);
  }
  t.end();
});

t.test("a caller can't spoof its address with its own headers", (t) => {
  const anything = fc.oneof(fc.string(), fc.ipV4(), fc.ipV6(), fc.constant("10.0.0.1"));
  const outside = fc.ipV4().filter((address) => !proxies.has(address));
  const property = fc.property(fc.array(anything), outside, (written, caller) => {
    const forged = written.join(",");
    return (
      proxies.clientAddress(caller, forged) === caller &&
      proxies.clientAddress("10.0.0.1", `${forged},${caller}`) === caller
    );
  });
  holds(t, property, { seed: 20_261_218 });
  t.end();
});
