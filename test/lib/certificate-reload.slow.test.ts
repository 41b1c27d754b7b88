import { createPrivateKey } from "node:crypto";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import t from "tap";
import { readCertificates } from "../../src/lib/tls/certificates.js";
import { putFiles, watched } from "./certificates.js";
import { companyAuthorities, issue } from "./company-authority.js";

const NAME = "node-1.folio";
const { root, production, staging } = await companyAuthorities();
const good = await issue(NAME, production);
const forWebServer = () => issue(NAME, production, { usages: ["serverAuth"] });

t.test("a pair that would break handshakes is rejected as a renewal, and only reported at startup", async (t) => {
  const { folder, watch, notices } = await watched(t, "renewed", good, production.cert, 1);
  t.same(notices, []);
  const sibling = await issue(NAME, staging);
  for (const [pair, why] of [
    [await forWebServer(), /clientAuth/],
    [await issue(NAME, production, { usages: ["clientAuth"] }), /serverAuth/],
    [await issue(NAME, production, { fromDay: 1 }), /isn't valid yet/],
    [await issue(NAME, production, { fromDay: -101 }), /has expired/],
    // Another authority with the same name.
    [await issue(NAME, await issue("production", root)), /CERT_SIGNATURE_FAILURE/],
    [sibling, /isn't from an authority in ca.crt/],
    [{ ...sibling, cert: sibling.cert + root.cert + production.cert }, /isn't from an authority in ca.crt/],
  ] as const) {
    await putFiles(folder, pair, production.cert);
    await watch.reread();
    t.match(notices.splice(0), [why]);
    t.equal(watch.current.cert, good.cert);
    t.match((await watched(t, "started", pair, production.cert, 1)).notices, [why]);
  }
});

t.test("a trusted intermediate still expires", async (t) => {
  const expired = await issue("expired", root, { fromDay: -101 });
  t.match((await watched(t, "tls", await issue(NAME, expired), expired.cert, 1)).notices, [
    /peers would reject.*has expired/,
  ]);
});

t.test("a valid ca.crt takes effect beside any pair, even if it revokes the node's own", async (t) => {
  const other = await issue("other");
  for (const pair of [good, await forWebServer(), { ...good, key: "" }, await issue("node-2.folio", production)]) {
    const { folder, watch } = await watched(t, "tls", good, root.cert + other.cert, 1);
    for (const { cert: ca } of [root, other]) {
      await putFiles(folder, pair, ca);
      await watch.reread();
      t.equal(watch.current.ca, ca);
    }
    await putFiles(folder, good, "");
    await watch.reread();
    t.equal(watch.current.ca, other.cert, "an empty file doesn't");
  }
});

t.test("a new authority waits while only the new key is missing", async (t) => {
  const other = await issue("other");
  for (const issuer of [other, await issue("intermediate", other)]) {
    const { folder, watch, notices } = await watched(t, "tls", good, root.cert, 1);
    const renewed = await issue(NAME, issuer);
    await putFiles(folder, { ...renewed, key: good.key }, other.cert);
    await watch.reread();
    t.has(watch.current, { cert: good.cert, ca: root.cert });
    t.match(notices, [/old authority is still trusted.*tls\.key/]);
    await putFiles(folder, renewed, other.cert);
    await watch.reread();
    t.has(watch.current, { cert: renewed.cert, ca: other.cert });
  }
});

t.test("whatever only resembles a half-finished copy revokes at once", async (t) => {
  const other = await issue("other");
  const renewed = await issue(NAME, other);
  const expiredIssuer = await issue("expired", other, { fromDay: -101 });
  for (const [what, { cert }, key, ca] of [
    ["ca.crt accepts the working pair", renewed, good.key, root.cert + other.cert],
    ["the key has changed too", renewed, staging.key, other.cert],
    ["tls.crt is from the old authority", await issue(NAME, production), good.key, other.cert],
    ["its authority only has the same name", await issue(NAME, await issue("other")), good.key, other.cert],
    ["it has expired", await issue(NAME, other, { fromDay: -101 }), good.key, other.cert],
    ["its issuer has expired", await issue(NAME, expiredIssuer), good.key, other.cert],
    ["it is cut off", { cert: renewed.cert.slice(0, 200) }, good.key, other.cert],
  ] as const) {
    const { folder, watch } = await watched(t, "tls", good, root.cert, 1);
    await putFiles(folder, { cert, key }, ca);
    await watch.reread();
    t.has(watch.current, { cert: good.cert, ca }, what);
  }
});

t.test("a pair for callers that has expired, or isn't valid yet, doesn't replace a valid one", async (t) => {
  const { folder, watch, notices } = await watched(t, "tls", good, "");
  for (const fromDay of [-101, 1]) {
    await putFiles(folder, await issue(NAME, production, { fromDay }), "");
    await watch.reread();
    t.equal(watch.current.cert, good.cert);
  }
  t.match(notices, [/keeping the current ones.*has expired/, /keeping the current ones.*isn't valid yet/]);
});

t.test("a node that already runs with a fault can renew its certificate", async (t) => {
  const { folder, watch, notices } = await watched(t, "tls", await forWebServer(), root.cert, 1);
  const renewed = await forWebServer();
  await putFiles(folder, renewed, root.cert);
  await watch.reread();
  t.equal(watch.current.cert, renewed.cert);
  t.match(notices.at(-1), /clientAuth/);
});

t.test("a certificate for callers needs serverAuth, but neither clientAuth nor ca.crt", async (t) => {
  const { folder, watch, notices } = await watched(t, "tls", await forWebServer(), "");
  await rm(join(folder, "ca.crt"));
  await watch.reread();
  t.same(notices, []);
  await t.rejects(readCertificates(folder), /ca\.crt cannot be read/, "peers do need it");
  await putFiles(folder, await issue(NAME, production, { usages: ["clientAuth"] }), "");
  await watch.reread();
  t.match(notices, [/keeping the current ones.*serverAuth/]);
  const key = String(
    createPrivateKey(good.key).export({ type: "pkcs8", format: "pem", cipher: "aes-128-cbc", passphrase: "hush" }),
  );
  await t.rejects(watched(t, "encrypted", { ...good, key }, ""), /has a passphrase/);
});
