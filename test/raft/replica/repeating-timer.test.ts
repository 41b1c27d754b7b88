import t from "tap";
import { RepeatingTimer } from "../../../src/raft/replica/timers.js";
import { EventQueue } from "../../simulation/engine/event-queue.js";

function timerOf({ isIdle }: { isIdle: boolean }) {
  const time = new EventQueue();
  const calls: number[] = [];
  const timer = new RepeatingTimer({
    timers: {
      after: (delayMs, callback) => time.after(delayMs, callback),
      afterInput: (callback) => void time.after(0, callback),
    },
    intervalMs: 100,
    idleIntervalMs: 500,
    run: () => {
      calls.push(time.nowMs);
      if (isIdle) timer.idle();
    },
  });
  timer.start();
  return { time, calls, timer };
}

t.test("the timer fires at its interval, and less often when idle", async (t) => {
  const busy = timerOf({ isIdle: false });
  busy.time.advance(350);
  t.same(busy.calls, [100, 200, 300]);
  const idle = timerOf({ isIdle: true });
  idle.time.advance(1200);
  t.same(idle.calls, [100, 600, 1100]);
});

t.test("an idle timer switches to its shorter interval when a request starts waiting", async (t) => {
  const { time, calls, timer } = timerOf({ isIdle: true });
  time.advance(150);
  timer.hasten();
  timer.hasten();
  time.advance(1000);
  t.same(calls, [100, 250, 750]);
  timer.cancel();
  timer.hasten();
  time.advance(1000);
  t.same(calls, [100, 250, 750], "a cancelled timer doesn't fire");
});
