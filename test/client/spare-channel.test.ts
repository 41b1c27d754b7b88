import type { Client } from "@grpc/grpc-js";
import t from "tap";
import { SpareChannel } from "../../src/client/grpc/spare-channel.js";

class FakeChannel {
  isClosed = false;
  connect = (): void => undefined;

  waitForReady(_deadline: number, onReady: () => void): void {
    this.connect = onReady;
  }

  close(): void {
    this.isClosed = true;
  }
}

/** An owner that is in use and not connected, with a timer that the test fires. */
function createFixture() {
  const owner = { isConnected: false, isUsed: true, channel: undefined as unknown };
  const opened: FakeChannel[] = [];
  const delaysMs: number[] = [];
  let onTimeout = (): void => undefined;
  const startTimer = (callback: () => void, delayMs: number) => {
    onTimeout = callback;
    delaysMs.push(delayMs);
    return { unref: () => ({}) };
  };
  const spare = new SpareChannel(
    {
      isConnected: () => owner.isConnected,
      isUsedSince: () => owner.isUsed,
      open: () => {
        opened.push(new FakeChannel());
        return opened.at(-1) as unknown as Client;
      },
      replaceWith: (channel) => {
        owner.channel = channel;
      },
    },
    startTimer as unknown as typeof setTimeout,
  );
  spare.openLater();
  return { spare, owner, opened, delaysMs, timeOut: () => onTimeout() };
}

t.test("the time to connect doubles from 3 s to 30 s, and is reset once a spare connects", async (t) => {
  const { spare, owner, opened, delaysMs, timeOut } = createFixture();
  for (let count = 0; count < 5; count += 1) {
    spare.openLater();
    timeOut();
  }
  t.same(delaysMs, [3000, 6000, 12_000, 24_000, 30_000, 30_000]);
  t.equal(owner.channel, undefined, "the owner keeps its channel until a spare has connected");
  opened.at(-1)?.connect();
  t.equal(owner.channel, opened.at(-1));
  t.same(
    opened.map(({ isClosed }) => isClosed),
    [true, true, true, true, false],
  );
  spare.openLater();
  t.equal(delaysMs.at(-1), 3000);
});

t.test("a spare is closed if the owner's channel connects first", async (t) => {
  const { owner, opened, timeOut } = createFixture();
  timeOut();
  owner.isConnected = true;
  opened[0]?.connect();
  t.equal(owner.channel, undefined);
  t.match(opened, [{ isClosed: true }]);
});

t.test("a client that is idle or connected opens no spare", async (t) => {
  for (const state of [{ isUsed: false }, { isConnected: true }]) {
    const { owner, opened, delaysMs, timeOut } = createFixture();
    Object.assign(owner, state);
    timeOut();
    t.same({ opened, delaysMs }, { opened: [], delaysMs: [3000] }, JSON.stringify(state));
  }
});
