import t from "tap";
import { Group } from "../../../../src/generated/folio/log/v1/log.js";
import type { FailureCode } from "../../../../src/lib/errors.js";
import { LIMITS } from "../../../../src/raft/replica/options.js";
import { type PackedGroup, Proposals } from "../../../../src/raft/replica/requests/proposals.js";

// `Proposals` tracks a node's commands until they have a result. `pack` takes the queued ones as one attempt to reach
// the log, `rejected` queues an attempt's commands again, and `repeatAll` does so for all attempts in flight.
// `retagAll` renumbers the commands for a new session, and `expire(now)` handles deadlines and retry timers.
// `failRejected` fails a rejected attempt's commands, and `failQueued` the queued ones. Both spare any command that an
// earlier attempt may have executed.

const ROOM = { commands: 1000, bytes: 1_000_000 };
const SESSION = 9;
const NOTHING = new Uint8Array();
/** Callbacks for a command whose outcome the test ignores. */
const UNHEARD = { resolve: () => undefined, fail: () => undefined };

/** Wraps a `Proposals` queue. `calls` records each command's outcome as "name: result". */
class Harness {
  readonly proposals = new Proposals({ retryMs: 1000, firstId: 1 });
  readonly calls: string[] = [];

  submit(name: string, deadline = 10_000): void {
    this.proposals.submit({ machine: 7, payload: new TextEncoder().encode(name) }, deadline, {
      resolve: (result) => this.calls.push(`${name}: ${result}`),
      fail: (code) => this.calls.push(`${name}: ${code}`),
    });
  }

  submitUnheard(deadline: number): void {
    this.proposals.submit({ machine: 7, payload: NOTHING }, deadline, UNHEARD);
  }

  pack(room = ROOM, now = 0): { readonly attempt: number; readonly requests: number[]; readonly lowWater: number } {
    const packed: PackedGroup | undefined = this.proposals.pack(SESSION, room, now);
    if (packed === undefined) throw new Error("there was nothing to pack");
    const { session, lowWater, commands } = Group.decode(packed.bytes);
    if (session !== SESSION || commands.length !== packed.commandCount)
      throw new Error("the decoded group differs from the packed one");
    return { attempt: packed.attempt, requests: commands.map(({ request }) => request), lowWater };
  }
}

t.test("requests are numbered from 1 and batched in order, up to the batch size limit", async (t) => {
  const harness = new Harness();
  for (const name of ["a", "b", "c"]) harness.submit(name);
  t.same(harness.pack({ commands: 2, bytes: 1000 }).requests, [1, 2]);
  t.same(harness.pack().requests, [3]);
  t.equal(harness.proposals.hasQueued, false);
  t.equal(harness.proposals.pack(SESSION, ROOM, 0), undefined);
});

t.test("a command larger than the batch limit is sent on its own", async (t) => {
  const harness = new Harness();
  harness.submit("x".repeat(500));
  harness.submit("y");
  t.same(harness.pack({ commands: 10, bytes: 100 }).requests, [1]);
  t.same(harness.pack({ commands: 10, bytes: 100 }).requests, [2]);
});

t.test(
  "the parts of a multi-part command are sent together regardless of size, and keep their request tag on retry",
  async (t) => {
    const harness = new Harness();
    harness.submit("a");
    const part = (machine: number, text: string) => ({ machine, payload: new TextEncoder().encode(text) });
    harness.proposals.submit({ ...part(7, "b"), joined: [part(8, "c"), part(9, "d")] }, 10_000, UNHEARD);
    const partsIn = (bytes: number) => {
      const packed = harness.proposals.pack(SESSION, { commands: 10, bytes }, 0);
      const { commands } = Group.decode(packed?.bytes ?? NOTHING);
      t.equal(packed?.commandCount, commands.length);
      return {
        attempt: packed?.attempt ?? 0,
        parts: commands.map(({ request, machine, joined }) => [request, machine, joined]),
      };
    };
    t.same(partsIn(40).parts, [[1, 7, undefined]]);
    const together = [
      [2, 7, undefined],
      [2, 8, true],
      [2, 9, true],
    ];
    const { attempt, parts } = partsIn(40);
    t.same(parts, together);
    harness.proposals.rejected(attempt);
    t.same(partsIn(1000).parts, together);
  },
);

t.test("a session's low-water mark never advances past its oldest pending request", async (t) => {
  const harness = new Harness();
  for (const name of ["a", "b", "c"]) harness.submit(name);
  harness.pack();
  harness.proposals.completed(2, "two");
  harness.proposals.completed(3, "three");
  harness.submit("d");
  t.equal(harness.pack().lowWater, 1);
  harness.proposals.completed(1, "one");
  harness.submit("e");
  t.equal(harness.pack().lowWater, 4);
});

t.test("each request's callback is called exactly once", async (t) => {
  const harness = new Harness();
  harness.submit("a");
  const { attempt } = harness.pack();
  harness.proposals.completed(1, "one");
  harness.proposals.completed(1, "again");
  harness.proposals.rejected(attempt);
  harness.proposals.failRejected(attempt, "no", 0);
  harness.proposals.expire(99_999, { repeatUnanswered: true });
  harness.proposals.failAll("the end");
  t.same(harness.calls, ["a: one"]);
  t.equal(harness.proposals.hasQueued, false);
});

t.test("a command fails as not executed if all its attempts are rejected", async (t) => {
  const harness = new Harness();
  harness.submit("a", 500);
  harness.proposals.rejected(harness.pack().attempt);
  harness.proposals.rejected(harness.pack().attempt);
  harness.proposals.expire(500, { repeatUnanswered: true });
  t.same(harness.calls, ["a: NOT_EXECUTED"]);
});

t.test(
  "a command's outcome is unknown if any attempt's outcome is unknown, even if later attempts are rejected",
  async (t) => {
    const harness = new Harness();
    harness.submit("a", 500);
    harness.pack();
    harness.proposals.repeatAll();
    const { attempt } = harness.pack();
    harness.proposals.failRejected(attempt, "overloaded", 1000);
    t.same(harness.calls, [], "the command stays pending, because its first attempt may still execute");
    harness.proposals.failQueued("no clock");
    t.same(harness.calls, []);
    harness.proposals.expire(500, { repeatUnanswered: true });
    t.same(harness.calls, ["a: OUTCOME_UNKNOWN"]);
  },
);

t.test("a duplicate rejection, or a rejection of an attempt that was already retried, is ignored", async (t) => {
  const harness = new Harness();
  harness.submit("a", 500);
  const first = harness.pack();
  harness.proposals.repeatAll();
  const second = harness.pack();
  harness.proposals.rejected(first.attempt);
  harness.proposals.rejected(first.attempt);
  t.equal(harness.proposals.hasQueued, false, "the command isn't queued again while its second attempt is in flight");
  harness.proposals.rejected(second.attempt);
  harness.proposals.rejected(second.attempt);
  harness.proposals.expire(500, { repeatUnanswered: true });
  t.same(harness.calls, ["a: OUTCOME_UNKNOWN"]);
});

t.test(
  "when an attempt is rejected, its commands fail if it was their only attempt, and are retried otherwise",
  async (t) => {
    const harness = new Harness();
    harness.submit("old");
    harness.pack();
    harness.proposals.repeatAll();
    harness.submit("new");
    harness.proposals.failRejected(harness.pack().attempt, "overloaded", 1000);
    t.same(harness.calls, ["new: NOT_EXECUTED"]);
    t.same(harness.pack().requests, [1]);
  },
);

t.test("unanswered commands are retried with exponential backoff", async (t) => {
  const harness = new Harness();
  harness.submit("a", 100_000);
  harness.pack(ROOM, 0);
  harness.proposals.expire(999, { repeatUnanswered: true });
  t.equal(harness.proposals.hasQueued, false);
  harness.proposals.expire(1000, { repeatUnanswered: false });
  t.equal(harness.proposals.hasQueued, false, "a leader doesn't retry an entry that is in its own log");
  harness.proposals.expire(1000, { repeatUnanswered: true });
  t.same(harness.pack(ROOM, 1000).requests, [1]);
  harness.proposals.expire(2999, { repeatUnanswered: true });
  t.equal(harness.proposals.hasQueued, false);
  harness.proposals.expire(3000, { repeatUnanswered: true });
  t.same(harness.pack(ROOM, 3000).requests, [1]);
});

t.test("a command that is pending when its session closes is renumbered and treated as not yet executed", async (t) => {
  const harness = new Harness();
  for (const name of ["a", "b"]) harness.submit(name, 500);
  harness.pack();
  harness.proposals.completed(1, "one");
  harness.proposals.retagAll();
  t.same(harness.pack(), { attempt: 2, requests: [3], lowWater: 3 });
  harness.proposals.rejected(2);
  harness.proposals.expire(500, { repeatUnanswered: true });
  t.same(harness.calls, ["a: one", "b: NOT_EXECUTED"]);
});

t.test(
  "failed requests free their request numbers, so a long period without a leader doesn't block new commands",
  async (t) => {
    const harness = new Harness();
    const burst = LIMITS.waitersMax;
    for (let submitted = 0; submitted < LIMITS.requestSpanMax + burst; submitted += burst) {
      for (let place = 0; place < burst; place++) harness.submitUnheard(1);
      harness.proposals.expire(1, { repeatUnanswered: true });
    }
    t.equal(harness.proposals.waitingCount, 0);
    harness.calls.length = 0;
    harness.submit("after the outage");
    t.same(harness.calls, [], "a new command is accepted after the outage");
    t.equal(harness.pack().requests.length, 1);
  },
);

t.test(
  "new commands are rejected when too many are pending or the oldest pending request is too far behind",
  async (t) => {
    const harness = new Harness();
    for (let place = 0; place < LIMITS.waitersMax; place++) harness.submit("x");
    harness.submit("one too many");
    t.same(harness.calls, ["one too many: NOT_EXECUTED"]);

    const stuck = new Harness();
    stuck.submit("stuck", 1_000_000);
    stuck.pack();
    for (let request = 2; request <= LIMITS.requestSpanMax; request++) {
      stuck.submitUnheard(1);
      stuck.proposals.completed(request, "done");
    }
    stuck.submit("too far ahead");
    t.same(stuck.calls, ["too far ahead: NOT_EXECUTED"]);
  },
);

t.test("a command that is resubmitted from its own callback isn't processed in the same pass", async (t) => {
  const harness = new Harness();
  const ended: FailureCode[] = [];
  let again = 3;
  const submit = () =>
    harness.proposals.submit({ machine: 7, payload: new Uint8Array() }, 0, {
      resolve: () => undefined,
      fail: (code) => {
        ended.push(code);
        if (again-- > 0) submit();
      },
    });
  submit();
  harness.proposals.failQueued("no clock");
  t.equal(ended.length, 1);
  harness.proposals.expire(1, { repeatUnanswered: true });
  t.equal(ended.length, 2);
});

t.test("no command is lost when thousands of attempts are rejected while 30,000 commands are pending", async (t) => {
  const harness = new Harness();
  const attempts: number[] = [];
  for (let place = 0; place < 30_000; place++) {
    harness.submit("x");
    if (place % 5 === 4) attempts.push(harness.pack().attempt);
  }
  for (const attempt of attempts) harness.proposals.rejected(attempt);
  t.equal(harness.pack({ commands: 100_000, bytes: 10_000_000 }).requests.length, 30_000);
});

t.test(
  "after a snapshot is installed, each pending command is completed, retried or reported as having an unknown outcome",
  async (t) => {
    const harness = new Harness();
    for (const name of ["acted", "open", "closed"]) harness.submit(name, 500);
    harness.pack();
    harness.submit("never tried", 500);
    // The snapshot says that request 1 has executed, that 2 hasn't yet, and that the others' session is closed.
    harness.proposals.recall((request) => {
      if (request === 1) return { kind: "acted", result: "its result" };
      return { kind: request === 2 ? "open" : "closed" };
    });
    t.same(harness.calls, ["acted: its result", "closed: OUTCOME_UNKNOWN"]);
    t.same(harness.pack().requests, [2, 4], "retried commands keep their request numbers");
  },
);

t.test("a command that is known not to have executed waits for a new session if its session was closed", async (t) => {
  const harness = new Harness();
  harness.submit("refused", 500);
  harness.proposals.rejected(harness.pack().attempt);
  harness.submit("never tried", 500);
  harness.proposals.recall(() => ({ kind: "closed" }));
  harness.proposals.retagAll();
  t.same(harness.calls, []);
  t.same(harness.pack().requests, [3, 4]);
});

t.test("expired commands leave the queue even when there is no leader", async (t) => {
  const harness = new Harness();
  harness.submit("late", 100);
  harness.submit("later", 300);
  harness.proposals.expire(200, { repeatUnanswered: false });
  t.same(harness.calls, ["late: NOT_EXECUTED"]);
  t.equal(harness.proposals.hasQueued, true);
  harness.proposals.expire(400, { repeatUnanswered: false });
  t.equal(harness.proposals.hasQueued, false);
});

t.test("a command that is too late isn't sent, unless an earlier attempt may have executed it", async (t) => {
  const harness = new Harness();
  harness.submit("slow");
  harness.submit("in doubt", 2500);
  harness.pack();
  harness.proposals.completed(1, "done");
  harness.proposals.endTurn(1000);
  harness.submit("in flight");
  harness.pack(ROOM, 1500);
  harness.submit("too late", 2500);
  harness.submit("in time", 4000);
  // The first command took 1000 ms, so one with 500 ms left can't finish in time. "in doubt" is retried anyway, because
  // its first attempt may have executed.
  harness.proposals.expire(2000, { repeatUnanswered: true });
  t.same(harness.pack(ROOM, 2000).requests, [2, 5]);
  t.same(harness.calls, ["slow: done", "too late: NOT_EXECUTED"]);
});

t.test("a command whose caller has left isn't sent", async (t) => {
  const harness = new Harness();
  const fail = (code: FailureCode) => harness.calls.push(code);
  harness.proposals.submit({ machine: 7, payload: NOTHING }, 10_000, { ...UNHEARD, fail, isAborted: () => true });
  harness.submit("waits");
  t.same(harness.pack().requests, [2]);
  t.same(harness.calls, ["NOT_EXECUTED"]);
});

t.test("a command that wasn't sent gets no grace period", async (t) => {
  const harness = new Harness();
  const fail = (code: FailureCode) => harness.calls.push(code);
  harness.proposals.submit({ machine: 7, payload: NOTHING }, 500, { ...UNHEARD, fail, graceMs: 275 });
  harness.proposals.expire(500, { repeatUnanswered: false, hasLeader: true });
  t.same(harness.calls, ["NOT_EXECUTED"]);
});
