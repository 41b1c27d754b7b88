// Works around two ways in which a closed grpc-js channel lives on.
import { type Client, connectivityState } from "@grpc/grpc-js";

/** Captured at load time, so that a test's fake timers don't stop them. */
const { setImmediate, queueMicrotask } = globalThis;

type StateListener = (subchannel: unknown, from: connectivityState, to: connectivityState) => void;

/** The part of grpc-js that dials one IP address, one socket at a time. */
interface Subchannel {
  readonly refcount?: number;
  getConnectivityState(): connectivityState;
  addConnectivityStateListener(listener: StateListener): void;
  removeConnectivityStateListener(listener: StateListener): void;
}

/** Calls in flight still get their response. */
export function closeChannel(client: Client): void {
  client.close();
  // grpc-js passes an IP address to a new channel in an immediate. If the channel was closed before that, this reopens
  // it, and it would dial for ever.
  setImmediate(() => client.close());
}

/**
 * Makes the channel destroy a socket that is still dialling or waiting for a handshake when the channel gives it up.
 * Such sockets would pile up at a frozen node, and keep the process alive. grpc-js has no API for them, but it passes
 * each address to `net.connect` as its options, so this adds an abort signal there. It does nothing if this version
 * of grpc-js is built differently.
 * @param client a channel that hasn't dialled yet, and shares no socket with another
 */
export function destroyAbandonedDials(client: Client): void {
  const pool = Object(client.getChannel()).internalChannel?.subchannelPool;
  const createSubchannel = pool?.getOrCreateSubchannel;
  if (typeof createSubchannel !== "function") return;
  pool.getOrCreateSubchannel = (target: unknown, address: object, ...rest: unknown[]) => {
    // A signal keeps every socket that it was given in memory, even a closed one. So each dial gets its own.
    let signal: AbortSignal | undefined;
    const withSignal = {
      ...address,
      get signal() {
        signal ??= watchDial(subchannel, () => {
          signal = undefined;
        });
        return signal;
      },
    };
    const subchannel: Subchannel = createSubchannel.call(pool, target, withSignal, ...rest);
    return subchannel;
  };
}

/** @returns a signal that is aborted if the subchannel gives up the dial that it is starting now */
function watchDial(subchannel: Subchannel, onEnd: () => void): AbortSignal {
  const controller = new AbortController();
  const end: StateListener = (_subchannel, _from, state) => {
    subchannel.removeConnectivityStateListener(end);
    onEnd();
    if (state === connectivityState.IDLE) controller.abort();
  };
  subchannel.addConnectivityStateListener(end);
  // A closed channel may still start a dial that was due. The abort must wait until the socket exists: given an aborted
  // signal, Node reports an error and still dials, and a second error would then crash the process.
  if (subchannel.refcount === 0 || subchannel.getConnectivityState() !== connectivityState.CONNECTING)
    queueMicrotask(() => controller.abort());
  return controller.signal;
}
