import fc from "fast-check";
import t from "tap";
import { NO_LIMITS } from "../../../../src/sequence/state/api-keys.js";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import { keylessRefusal, LOOPBACK_ONLY } from "../../../../src/server/api/auth/keyless.js";
import { holds } from "../../../sequence/holds.js";
import { call, startTestServer } from "../harness/rest.js";

const EXPOSED = { host: "0.0.0.0", advertiseAddress: "Folio-0.peers", allowAnonymous: false };
const ANONYMOUS = { ...EXPOSED, allowAnonymous: true };

const LOOPBACK = ["localhost", "LOCALHOST:8080", "127.0.0.1:8080", "127.0.0.2", "[::1]", "[::1]:8080"];
const PRIVATE = [
  "10.0.0.1",
  "192.0.2.1:8080",
  "[fd00::1]:8080",
  "folio-1:8080",
  "folio-0.peers:8080",
  "",
  "host.docker.internal:8080",
  "Folio.Localhost",
];
const DOMAINS = [
  "rebound.example:8080",
  "localhost.example",
  "127.0.0.1.example",
  "10.0.0.1.example",
  "folio.",
  "folio.internal.example",
  "folio.notinternal",
];

t.test(
  "a call needs no secret only on loopback under a loopback Host, or with ALLOW_ANONYMOUS under no public domain",
  async (t) => {
    const admitted = (settings: typeof EXPOSED) =>
      [undefined, ...LOOPBACK, ...PRIVATE, ...DOMAINS].filter(
        (host) => keylessRefusal(settings, host === undefined ? {} : { host }) === undefined,
      );
    t.strictSame(admitted(LOOPBACK_ONLY), [undefined, ...LOOPBACK]);
    t.strictSame(admitted(EXPOSED), []);
    t.strictSame(admitted(ANONYMOUS), [undefined, ...LOOPBACK, ...PRIVATE]);
  },
);

t.test("no domain passes for an address, whatever its first labels and its port are", async (t) => {
  const start = fc.oneof(fc.constantFrom("localhost", "127.0.0.1", "folio-0.peers"), fc.ipV4(), fc.domain());
  const property = fc.property(start, fc.domain(), fc.constantFrom("", ":", ":80", ".:8080"), (first, domain, port) =>
    [LOOPBACK_ONLY, ANONYMOUS].every(
      (settings) => keylessRefusal(settings, { host: `${first}.${domain}${port}` }) !== undefined,
    ),
  );
  holds(t, property);
});

t.test("a page that has rebound its domain to this node is rejected, and the message names both cures", async (t) => {
  const { app } = await startTestServer(t, { access: new ApiKeys({ clients: [], admins: ["admin-demo"] }) });
  const page = { host: "rebound.example:8080", origin: "http://rebound.example:8080" };
  for (const key of [{}, { "x-api-key": "made-up" }, { "x-api-key": "admin-demo" }]) {
    t.match(await call(app, { url: "/api/v1/next/INV", headers: { ...page, ...key } }), {
      status: 401,
      body: { code: "UNAUTHENTICATED", detail: /Host .* API_KEYS .* ALLOW_ANONYMOUS=true/ },
    });
  }
});

t.test("a call with a forwarding header isn't local, unless ALLOW_ANONYMOUS admits other machines", async (t) => {
  const start = (keyless: typeof EXPOSED) =>
    startTestServer(t, { access: new ApiKeys({ clients: [], admins: ["admin-demo", "own-admin"], keyless }) });
  const [local, anonymous] = [await start(LOOPBACK_ONLY), await start(ANONYMOUS)];
  const url = "/api/v1/next/INV";
  for (const name of ["forwarded", "via", "x-real-ip", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto"]) {
    const headers = { host: "127.0.0.1", [name]: "127.0.0.1" };
    for (const key of [{}, { "x-api-key": "admin-demo" }]) {
      const rejected = { status: 401, body: { detail: /through a proxy.* API_KEYS .* ALLOW_ANONYMOUS=true/ } };
      t.match(await call(local.app, { url, headers: { ...headers, ...key } }), rejected, name);
    }
    t.equal((await call(local.app, { url, headers: { ...headers, "x-api-key": "own-admin" } })).status, 200, name);
    t.equal((await call(anonymous.app, { url, headers })).status, 200, name);
  }
});

t.test("a node without any key answers a stranger's administrator call with 401 too", async (t) => {
  const access = new ApiKeys({ clients: [], admins: [], keyless: EXPOSED });
  t.match(access.authorise(undefined, "administrator"), { refusal: { code: "UNAUTHENTICATED" } });
});

t.test("where calls without a key are rejected, an administrator's retry finds the draw that had none", async (t) => {
  const holder = { name: "ops", role: "administrator", formerNames: [], limits: NO_LIMITS };
  const found = { id: "1", holder, key: { digest: "" } };
  const cluster = { roles: new Set(["administrator"]), isClosed: false, find: () => found, findById: () => found };
  for (const key of ["from-settings", "from-the-cluster"]) {
    const findsAnonymous = (keyless: typeof EXPOSED) => {
      const caller = new ApiKeys({ clients: [], admins: ["from-settings"], keyless }, cluster).authorise(key, "drawer");
      return caller.ok && caller.earlierPrincipals?.includes("anonymous") === true;
    };
    t.strictSame([EXPOSED, ANONYMOUS, LOOPBACK_ONLY].map(findsAnonymous), [true, false, false], key);
  }
});
