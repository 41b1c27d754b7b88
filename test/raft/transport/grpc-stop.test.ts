import t from "tap";
import { StallingProxy } from "../../support/stalling-proxy.js";
import { worldOf } from "./grpc-world.js";
import { Witness } from "./witness.js";

/** Less than the 8 s after which keepalive would close the connection anyway. `stop` must not wait for that. */
const LIMIT_MS = 6000;

for (const stops of ["acceptor", "dialler"] as const) {
  t.test(`the ${stops} of a stream stops immediately, even if the other side is unresponsive`, async (t) => {
    const world = worldOf(t);
    const [one, two] = [await world.start(1, new Witness()), await world.start(2, new Witness())];
    const proxy = await StallingProxy.start(one.transport.port);
    t.teardown(() => proxy.stop());
    // Node 1 isn't given node 2's address. If it had that, it could dial first on a busy machine, and bypass the proxy.
    two.transport.setPeers([{ id: 1, address: `127.0.0.1:${proxy.port}` }]);
    await Promise.all([one.witness.untilSaw("connected 2"), two.witness.untilSaw("connected 1")]);
    proxy.stall("acceptor");
    proxy.stall("dialler");
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<string>((resolve) => {
      timer = setTimeout(resolve, LIMIT_MS, "it waited for the other side");
    });
    const stopped = (stops === "acceptor" ? one : two).transport.stop().then(() => "it has stopped");
    t.equal(await Promise.race([stopped, late]), "it has stopped");
    clearTimeout(timer);
  });
}
