import t from "tap";
import { STREAM_REPLACED } from "../../../src/raft/transport/protocol.js";
import { until } from "../../cluster/harness/wait.js";
import { worldOf } from "./grpc-world.js";
import { Witness } from "./witness.js";

t.test("a duplicate node id is reported by both processes and by the peer they connect to", async (t) => {
  const world = worldOf(t);
  const one = await world.start(1, new Witness());
  const twins = [await world.start(2, new Witness()), await world.start(2, new Witness(), { port: 0 })];
  for (const twin of twins) twin.transport.setPeers([{ id: 1, address: one.address }]);
  const duplicateWarnings = (notices: readonly string[]) =>
    notices.filter((notice) => notice.includes("are running as node 2"));
  await one.witness.until(() => [one, ...twins].every(({ notices }) => duplicateWarnings(notices).length > 0));
  t.match(duplicateWarnings(one.notices), [
    /^two processes are running as node 2 and keep replacing each other's connection here: stop one/,
  ]);
  for (const { notices } of twins) t.match(duplicateWarnings(notices), [/connection at node 1: stop one/]);
});

t.test("a replaced stream ends with the words that released versions compare", async (t) => {
  t.equal(STREAM_REPLACED, "replaced by a newer stream");
});

t.test("a node that restarts repeatedly isn't reported as a duplicate", async (t) => {
  const world = worldOf(t);
  const one = await world.start(1, new Witness());
  for (let life = 1; life <= 4; life += 1) {
    const two = await world.start(2, new Witness());
    two.transport.setPeers([{ id: 1, address: one.address }]);
    await one.witness.untilSaw("connected 2", life);
    await two.transport.stop();
  }
  t.notMatch(one.notices.join(), "two processes");
});

t.test(
  "a connection with a member's node id but a different storage id is rejected, and the member's stream stays open",
  async (t) => {
    const world = worldOf(t);
    const named = new Set<string>();
    const isDuplicate = (_peer: number, storeId: string) => named.add(storeId) && storeId !== "member";
    const one = await world.start(1, Object.assign(new Witness(), { isDuplicate }));
    const member = await world.start(2, new Witness(), { storeId: "member" });
    member.transport.setPeers([{ id: 1, address: one.address }]);
    await one.witness.untilSaw("connected 2", 1);
    const twin = await world.start(2, new Witness(), { port: 0, storeId: "twin" });
    twin.transport.setPeers([{ id: 1, address: one.address }]);
    await until(() => twin.notices.length > 0);
    t.match(twin.notices[0], /the other one is the registered member: stop this one/);
    t.equal(one.transport.stats.streamsOpened, 1);
    t.ok(named.has("twin"), "the caller names its own store");
  },
);
