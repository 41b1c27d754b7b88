import t from "tap";
import { ApiKeys } from "../../../../src/server/api/auth/api-keys.js";
import { describeKeyRequirements } from "../../../../src/server/api/auth/startup-summary.js";

t.test("a key's name is stable and doesn't contain the key", async (t) => {
  const access = new ApiKeys({ clients: ["client-key", "other-key"], admins: ["admin-key"] });
  const names = ["client-key", "other-key", "admin-key"].map((key) => access.authorise(key, "drawer"));
  t.match(names, [
    { ok: true, principal: /^key:[0-9a-f]{8}$/ },
    { ok: true, principal: /^key:[0-9a-f]{8}$/ },
    { ok: true, principal: /^key:[0-9a-f]{8}$/ },
  ]);
  t.equal(new Set(names.map((name) => (name.ok ? name.principal : ""))).size, 3);
  const alone = new ApiKeys({ clients: [], admins: ["admin-key"] }).authorise("admin-key", "administrator");
  t.equal(alone.ok && alone.principal, names[2]?.ok && names[2].principal);
});

t.test("an administrator key identifies the caller even when regular requests don't require a key", async (t) => {
  const access = new ApiKeys({ clients: [], admins: ["admin-key"] });
  t.match(access.authorise("admin-key", "drawer"), { ok: true, principal: /^key:/ });
  t.same(access.authorise("whatever", "drawer"), { ok: true, principal: "anonymous" });
  t.same(access.authorise(undefined, "drawer"), { ok: true, principal: "anonymous" });
});

t.test("without administrator keys, administrator requests are rejected with an explanation", async (t) => {
  const access = new ApiKeys({ clients: ["c"], admins: [] });
  t.match(access.authorise("c", "administrator"), {
    ok: false,
    refusal: { code: "FORBIDDEN", detail: /ADMIN_API_KEYS/ },
  });
});

t.test("empty, nearly matching and oversized API keys are rejected", async (t) => {
  const access = new ApiKeys({ clients: ["client-key"], admins: [] });
  for (const key of ["", "client-ke", "client-key ", "Client-key", "k".repeat(100_000)]) {
    t.match(access.authorise(key, "drawer"), { ok: false, refusal: { code: "UNAUTHENTICATED" } });
  }
});

t.test("a caller keeps its name and its previous identities when its API key is rotated", async (t) => {
  // A key without a name is identified by its digest. `earlierPrincipals` lists the caller's other identities, so that
  // a retry still finds an idempotency key that it used under one of them.
  const bare = new ApiKeys({ clients: ["old"], admins: [] }).authorise("old", "drawer");
  const digest = bare.ok ? bare.principal : "";
  t.match(bare, { earlierPrincipals: ["anonymous"] }, "a key also matches draws made before keys were required");
  const both = [
    { name: "erp", key: "old" },
    { name: "erp", key: "new" },
  ];
  const rotating = new ApiKeys({ clients: both, admins: [] });
  const [old, anew] = ["old", "new"].map((key) => rotating.authorise(key, "drawer"));
  t.match(old, { principal: "erp", earlierPrincipals: [digest, /^key:/, "anonymous"] });
  t.match(anew, { principal: "erp", earlierPrincipals: [/^key:/, digest, "anonymous"] });
  const open = new ApiKeys({ clients: [], admins: [{ name: "ops", key: "old" }] });
  t.same(
    open.authorise("old", "drawer"),
    { ok: true, principal: "ops", isAdministrator: true, earlierPrincipals: [digest] },
    "a key doesn't match anonymous draws while keys are optional",
  );
});

t.test("startup reports which calls need a key, even if no key is configured", (t) => {
  const none = { clients: [], admins: [] };
  // The keys stored in the cluster: one has the drawer role, and `isClosed` means that keys are mandatory.
  const closed = { roles: new Set(["drawer"]), isClosed: true };
  const sentence = describeKeyRequirements(none, closed, true);
  t.match(sentence, "client calls need a key created with `folio keys` or a token (API_KEYS is empty)");
  t.match(sentence, "administrator calls need a token (ADMIN_API_KEYS is empty)");
  t.match(describeKeyRequirements(none, closed, false), "administrator calls are disabled");
  t.end();
});
