import t from "tap";
import { OperatingFailure } from "../../../../src/lib/errors.js";
import { ADMIN, type Answer, call, startTestServer } from "../harness/rest.js";

const members = "/api/v1/cluster/members";

t.test("adding a node by id and address makes it a learner by default, or a voter on request", async (t) => {
  const { app, administration } = await startTestServer(t);
  const payload = { id: 4, address: "10.0.0.4:7070" };
  const answer = await call(app, { method: "POST", url: members, headers: ADMIN, payload });
  t.equal(answer.status, 200);
  t.same(answer.body, {
    message: "node 4 is a learner",
    leader_id: 3,
    members: [
      { id: 1, kind: "voter", address: "10.0.0.1:7070" },
      { id: 4, kind: "learner", address: "10.0.0.4:7070" },
    ],
  });
  const asVoter = await call(app, {
    method: "POST",
    url: members,
    headers: ADMIN,
    payload: { ...payload, voter: true },
  });
  t.equal(asVoter.body["message"], "node 4 is a learner, which has not caught up yet: promote it later");
  t.same(administration.changes, [
    { kind: "add", id: 4, address: "10.0.0.4:7070", voter: false },
    { kind: "add", id: 4, address: "10.0.0.4:7070", voter: true },
  ]);
});

t.test("promote and remove require a node id, but a leadership transfer doesn't", async (t) => {
  const { app, administration } = await startTestServer(t);
  const promoted = await call(app, { method: "POST", url: `${members}/4/promote`, headers: ADMIN });
  t.match(promoted, { status: 200, body: { message: "node 4 is a learner" } });
  const removed = await call(app, { method: "DELETE", url: `${members}/4`, headers: ADMIN });
  t.match(removed, { status: 200, body: { message: "node 4 is no longer a member" } });
  const url = "/api/v1/cluster/leader";
  const toNodeTwo = await call(app, { method: "POST", url, headers: ADMIN, payload: { id: 2 } });
  t.match(toNodeTwo, { status: 200, body: { message: "node 3 is the leader", leader_id: 3 } });
  await call(app, { method: "POST", url, headers: ADMIN, payload: {} });
  t.equal(
    (await call(app, { method: "POST", url, headers: ADMIN })).status,
    200,
    "a request without a body is accepted",
  );
  t.same(administration.changes, [
    { kind: "promote", id: 4 },
    { kind: "remove", id: 4 },
    { kind: "transfer", id: 2 },
    { kind: "transfer", id: undefined },
    { kind: "transfer", id: undefined },
  ]);
});

t.test(
  "membership changes return 409 if rejected, 503 without a leader and 504 if the outcome is unknown",
  async (t) => {
    const { app, administration } = await startTestServer(t);
    const remove = () => call(app, { method: "DELETE", url: `${members}/4`, headers: ADMIN });
    administration.outcome = async () => ({ kind: "refused", detail: "another change is under way" });
    t.match(await remove(), { status: 409, body: { code: "CONFLICT", detail: "another change is under way" } });
    administration.outcome = async () => {
      throw new OperatingFailure("NOT_EXECUTED", "no leader took it", 1000);
    };
    const leaderless = await remove();
    t.match(leaderless, { status: 503, body: { code: "NOT_EXECUTED" } });
    t.equal(leaderless.headers["retry-after"], "1");
    administration.outcome = async () => {
      throw new OperatingFailure("OUTCOME_UNKNOWN", "it may have happened");
    };
    t.match(await remove(), { status: 504, body: { code: "OUTCOME_UNKNOWN" } });
  },
);

t.test("a membership change waits until the caller's deadline", async (t) => {
  const { app, administration } = await startTestServer(t);
  const headers = { ...ADMIN, prefer: "wait=1.5" };
  const id = { id: 4, address: "10.0.0.4:7070" };
  await call(app, { method: "POST", url: members, headers, payload: id });
  await call(app, { method: "POST", url: `${members}/4/promote`, headers });
  await call(app, { method: "DELETE", url: `${members}/4`, headers });
  await call(app, { method: "POST", url: "/api/v1/cluster/leader", headers, payload: {} });
  await call(app, { method: "DELETE", url: `${members}/4`, headers: ADMIN });
  t.same(administration.deadlinesMs, [1500, 1500, 1500, 1500, undefined]);
});

t.test("an unknown member id returns a 404 that lists the valid ids", async (t) => {
  const { app, administration } = await startTestServer(t);
  administration.outcome = async () => ({ kind: "absent", detail: "node 99 is not a member; members are 1, 2, 3" });
  for (const [method, url] of [
    ["DELETE", `${members}/99`],
    ["POST", `${members}/99/promote`],
  ] as const) {
    const { status, body } = await call(app, { method, url, headers: ADMIN });
    t.match(
      { status, body },
      { status: 404, body: { code: "NOT_FOUND", detail: "node 99 is not a member; members are 1, 2, 3" } },
    );
  }
});

t.test("an invalid membership request is rejected with the field name before it reaches the cluster", async (t) => {
  const { app, administration } = await startTestServer(t);
  const fieldOf = ({ status, body }: Answer) => [status, body.errors?.[0]?.field];
  const post = (payload: object) => call(app, { method: "POST", url: members, headers: ADMIN, payload });
  for (const id of [0, 65_536, 1.5, "4"]) t.same(fieldOf(await post({ id, address: "a:1" })), [400, "id"]);
  for (const address of ["a", "a:0", "a:65536", "http://a:1", "a b:1", "::1:7070", ""]) {
    t.same(fieldOf(await post({ id: 4, address })), [400, "address"], address);
  }
  t.same(fieldOf(await post({ id: 4 })), [400, "address"]);
  t.same(fieldOf(await post({ id: 4, address: "a:1", voter: "yes" })), [400, "voter"]);
  t.same(fieldOf(await post({ id: 4, address: "a:1", kind: "voter" })), [400, "kind"]);
  for (const id of ["0", "x", "65536", "04", "-1"]) {
    t.same(fieldOf(await call(app, { method: "DELETE", url: `${members}/${id}`, headers: ADMIN })), [400, "id"], id);
    const url = `${members}/${id}/promote`;
    t.same(fieldOf(await call(app, { method: "POST", url, headers: ADMIN })), [400, "id"], id);
  }
  const url = "/api/v1/cluster/leader";
  t.same(fieldOf(await call(app, { method: "POST", url, headers: ADMIN, payload: { id: "x" } })), [400, "id"]);
  const headers = { ...ADMIN, "content-type": "application/json" };
  for (const payload of ["null", "1", "[]"]) {
    t.same(fieldOf(await call(app, { method: "POST", url, headers, payload })), [400, ""], payload);
  }
  t.same(administration.changes, []);
});

t.test("the response to an add-node request says so if the node has already been removed again", async (t) => {
  const { app, administration } = await startTestServer(t);
  administration.outcome = async () => ({ kind: "done", leaderId: undefined, members: [] });
  const payload = { id: 4, address: "[::1]:7070" };
  const added = await call(app, { method: "POST", url: members, headers: ADMIN, payload });
  t.match(added.body, { message: "node 4 was added, but has since been removed", leader_id: null });
  const moved = await call(app, { method: "POST", url: "/api/v1/cluster/leader", headers: ADMIN, payload: {} });
  t.equal(moved.body["message"], "leadership was transferred");
});
