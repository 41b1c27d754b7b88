import { pino } from "pino";
import t from "tap";
import { JOINER_NAME } from "../../../../src/lib/tls/node-names.js";
import { SecurePeers } from "../../../../src/raft/transport/grpc/tls.js";
import { loadConfig } from "../../../../src/server/config/config.js";
import { openSecurity, plainPeersWarning } from "../../../../src/server/node/join/tls.js";
import { certify, certifyNode, putFiles, testAuthority, watched } from "../../../lib/certificates.js";

const logger = pino({ level: "silent" });

t.test("a node doesn't start if the TLS folder has no certificate for it", async (t) => {
  const { authority, cert } = await testAuthority();
  const { folder } = await watched(t, "two", await certifyNode(authority, 2), cert);
  const started = (env: NodeJS.ProcessEnv) => openSecurity(loadConfig(env), logger);
  await t.rejects(started({ NODE_ID: "1", PEER_TLS_DIR: folder }), {
    variable: "PEER_TLS_DIR",
    message: /certificate is that of node 2; expected node 1's, with the DNS name node-1\.folio/,
  });
  await t.rejects(started({ TLS_DIR: t.testdirName }), { variable: "TLS_DIR", message: /tls\.crt cannot be read/ });
  const two = await started({ NODE_ID: "2", PEERS: "2=127.0.0.1:7070", PEER_TLS_DIR: folder, TLS_DIR: folder });
  t.ok(two.callers);
  two.close();
  const joining = { NODE_ID: "auto", JOIN: "127.0.0.1:7070", DATA_DIR: "/data", PEER_TLS_DIR: folder };
  await t.rejects(started(joining), {
    message: /that of node 2; with NODE_ID=auto it needs the DNS name joiner\.folio, which `folio certs --joiners`/,
  });
  const { folder: joiners } = await watched(t, "auto", await certify(authority, JOINER_NAME), cert);
  for (const id of ["auto", "10000"]) (await started({ ...joining, NODE_ID: id, PEER_TLS_DIR: joiners })).close();
  await t.rejects(started({ ...joining, NODE_ID: "4", PEER_TLS_DIR: joiners }), {
    message: /the one for nodes with NODE_ID=auto; expected node 4's/,
  });
});

t.test("an unusable renewed certificate logs a warning, and the previous one stays in use", async (t) => {
  const { authority, cert } = await testAuthority();
  const [first, next, another] = [
    await certifyNode(authority, 1),
    await certifyNode(authority, 1),
    await certifyNode(authority, 2),
  ];
  const { folder, watch, notices } = await watched(t, "one", first, cert, 1);
  // SecurePeers subscribes to the watcher, so each renewed certificate is put to use at once, as in a real node.
  t.ok(new SecurePeers({ certificates: watch, isChangingOver: false }));
  const cutOff = { ...next, cert: `${next.cert}\n${cert.slice(0, cert.length / 2)}` };
  for (const [issued, why] of [
    [cutOff, /keeping the current ones: .*tls\.crt.* cannot be used: bad end line/],
    [another, /keeping the current ones: the certificate is that of node 2; expected node 1's/],
  ] as const) {
    await putFiles(folder, issued, cert);
    await watch.reread();
    t.match(notices.pop(), why);
    t.equal(watch.current.cert, first.cert);
  }
  await putFiles(folder, next, cert);
  await watch.reread();
  t.equal(watch.current.cert, next.cert);
});

t.test("an exposed peer port without TLS triggers a warning that explains how to secure it", (t) => {
  const warningFor = (env: NodeJS.ProcessEnv) => plainPeersWarning(loadConfig(env));
  const exposed = { HOST: "10.0.0.1", ALLOW_PLAIN_PEERS: "true" };
  t.match(warningFor(exposed), {
    problem: /peer port 7070 has no TLS on 10\.0\.0\.1/,
    remedy: /folio certs.*PEER_TLS_DIR/,
  });
  t.match(warningFor({ ...exposed, PEER_TLS_DIR: "/tls", TLS_OPTIONAL: "true" }), { remedy: /remove TLS_OPTIONAL/ });
  for (const env of [{}, { HOST: "localhost" }, { HOST: "0.0.0.0" }, { ...exposed, PEER_TLS_DIR: "/tls" }])
    t.equal(warningFor(env), undefined);
  t.end();
});
