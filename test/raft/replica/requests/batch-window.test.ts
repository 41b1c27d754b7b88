import t from "tap";
import { BatchWindow } from "../../../../src/raft/replica/requests/dispatcher.js";

t.test("the leader briefly delays a batch so that callers that just got a response can add their next request", (t) => {
  const gathering = new BatchWindow();
  t.notOk(gathering.waits(1, 0), "nobody was answered");
  gathering.answered(3, 0);
  t.same(
    [1, 2, 3, 1].map((queued) => gathering.waits(queued, 0)),
    [true, true, false, false],
    "all three are back",
  );
  gathering.answered(1, 0);
  t.notOk(gathering.waits(1, 0), "whoever calls alone waits for nobody");
  t.end();
});

t.test("the leader stops delaying a batch if the callers it is waiting for send no new requests", (t) => {
  const gathering = new BatchWindow();
  gathering.answered(9, 0);
  const turns = Array.from({ length: 10 }, () => gathering.waits(1, 0));
  t.ok(turns[0]);
  t.notOk(turns.slice(5).some(Boolean), "beyond some turns");
  gathering.answered(9, 0);
  t.notOk(gathering.waits(1, 1000), "nor for long");
  t.end();
});
