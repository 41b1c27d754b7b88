import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import t from "tap";
import { freePorts, portVariables } from "../../cluster/free-ports.js";
import { trustedFetch } from "../../src/client/rest/fetch.js";
import type { Issued } from "../../src/lib/tls/issue-certificates.js";
import { putFiles } from "../lib/certificates.js";
import { companyAuthorities, issue } from "../lib/company-authority.js";
import { temporaryFolder } from "../support/temporary-folder.js";
import { folio } from "../tools/cli/harness/command-line.js";
import { InProcessNode } from "./harness/in-process-node.js";
import { HOST } from "./harness/real-cluster.js";
import { exitOf, until, WAIT_MS } from "./harness/wait.js";

t.test("a cluster under an intermediate authority", async (t) => {
  const { root, production, staging } = await companyAuthorities();
  const folder = temporaryFolder(t);
  const ports = await freePorts(4, HOST);
  const peer = (id: number) => `${HOST}:${ports(id).peer}`;
  const rest = (id: number) => `https://${HOST}:${ports(id).rest}`;
  // Callers get a web server's certificate without ca.crt, as from a public authority.
  const TLS_DIR = join(folder, "callers");
  await putFiles(TLS_DIR, await issue("folio.example", production, { usages: ["serverAuth"] }), "");
  rmSync(join(TLS_DIR, "ca.crt"));
  const nodes = new Map<number, InProcessNode>();
  const stop = async (id: number) => {
    const node = nodes.get(id);
    node?.signal("SIGTERM");
    if (node !== undefined) await exitOf(node);
  };
  t.teardown(() => Promise.all([...nodes.keys()].map(stop)));
  const start = async (id: number, pair: Issued, ca = production.cert) => {
    await stop(id);
    const [PEER_TLS_DIR, DATA_DIR] = [join(folder, `tls-${id}`), join(folder, `data-${id}`)];
    await putFiles(PEER_TLS_DIR, pair, ca);
    const contacts = id === 4 ? { JOIN: peer(1) } : { PEERS: [1, 2, 3].map((one) => `${one}=${peer(one)}`).join() };
    const env = {
      ...portVariables(ports(id)),
      ...contacts,
      NODE_ID: String(id),
      PEER_TLS_DIR,
      TLS_DIR,
      DATA_DIR,
      AUTO_CREATE: "true",
      SHUTDOWN_WAIT_MS: "0",
    };
    nodes.set(id, await InProcessNode.start({ id, env, logPath: join(folder, `${id}.log`) }));
  };
  const log = (id: number) => readFileSync(join(folder, `${id}.log`), "utf8");
  const run = (line: string) =>
    folio(line, { FOLIO_SERVER: [1, 2, 3].map(rest).join(), FOLIO_CA: join(folder, "tls-1", "ca.crt") });
  const doctorOnce = async (finding: RegExp) => {
    let text = "";
    await until(
      async () => {
        text = (await run("doctor -o table")).stdout;
        return finding.test(text);
      },
      { what: () => `${finding} in ${text}`, pollMs: 500 },
    );
    return text;
  };
  const get = (path: string) => trustedFetch(root.cert)(`${rest(1)}${path}`, { signal: AbortSignal.timeout(WAIT_MS) });

  await t.test("three nodes form it, and draw", async (t) => {
    for (const id of [1, 2, 3]) await start(id, await issue(`node-${id}.folio`, production));
    await until(() =>
      get("/ready").then(
        ({ ok }) => ok,
        () => false,
      ),
    );
    t.match((await run("next INV -o json")).stdout, '"counter": 1');
    t.same(Object(await (await get("/api/v1/cluster")).json()).access_problems, []);
  });

  await t.test("repair without the right certificates names them, and advises no new cluster", async (t) => {
    const [rejected, distrusting] = [join(folder, "rejected"), join(folder, "distrusting")];
    await putFiles(rejected, await issue("node-3.folio", staging), root.cert);
    await putFiles(distrusting, await issue("node-3.folio", staging), staging.cert);
    // Nothing listens at node 4's address, which alone would suggest a lost majority.
    const place = ["--data-dir", temporaryFolder(t), "--node-id", "3", "--join", `${peer(4)},${peer(1)}`];
    for (const options of [[], ["--peer-tls-dir", rejected], ["--peer-tls-dir", distrusting]]) {
      const { code, stderr } = await folio(["repair", "--rejoin", ...place, ...options]);
      t.equal(code, 6);
      t.match(stderr, /nothing was changed.*--peer-tls-dir.*certificate/s);
      t.notMatch(stderr, /recover|restore/);
    }
  });

  await t.test("a sibling's certificate can't join, although it trusts the cluster", async (t) => {
    await start(4, await issue("node-4.folio", staging), root.cert);
    const rejected = /certificate of node 4 at 127.0.0.1 was rejected: it isn't from an authority in ca.crt/;
    await doctorOnce(rejected);
    t.match(log(1), rejected);
    t.equal(Object(await (await get("/api/v1/cluster")).json()).nodes.length, 3);
    await stop(4);
  });

  await t.test("nodes don't connect to a sibling's certificate at a member's address", async (t) => {
    await start(3, await issue("node-3.folio", staging), root.cert);
    t.match(await doctorOnce(/TLS handshake with/), new RegExp(`handshake with ${peer(3)} failed: .*certificate`));
  });

  await t.test("doctor names a missing clientAuth, and doesn't blame the firewall", async (t) => {
    for (const id of [1, 2, 3]) await stop(id);
    for (const id of [1, 2, 3])
      await start(id, await issue(`node-${id}.folio`, production, { usages: ["serverAuth"] }));
    const text = await doctorOnce(/link between them is down/);
    t.match(text, /peers would reject the certificate .*clientAuth/);
    t.notMatch(text, /firewall|folio recover/);
    t.match(log(1), /peers would reject the certificate .*clientAuth/);
  });

  await t.test("a node whose handshakes fail advises new certificates, and no new cluster", async (t) => {
    const remedy = async (): Promise<string> => Object(await (await get("/api/v1/cluster")).json()).remedy;
    await until(async () => Boolean(await remedy()), { pollMs: 500 });
    t.match(await remedy(), /^Correct the certificates/);
    t.notMatch(await remedy(), /recover|restore/);
  });
});
