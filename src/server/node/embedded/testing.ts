import "./jsdom-globals.js";
import { generateKeyPairSync, type KeyObject, sign } from "node:crypto";
import type { CheckpointSigner } from "../../api/backend.js";
import { InProcessCalls } from "./in-process-calls.js";
import { InProcessRpcs } from "./in-process-rpcs.js";
import { InProcessTransport } from "./in-process-transport.js";
import { MemoryNode } from "./memory-node.js";

// The entry point "folio-numbers/testing".

export type { Role } from "../../api/auth/roles.js";

export interface TestFolioOptions {
  /** The initial time of its clock; default: now. */
  readonly now?: Date | string | undefined;
}

/**
 * Folio in memory, for tests: every call of `FolioClient`, handled immediately by the same code as in a real cluster.
 * Nothing is stored, no port is open, and nothing has to be closed. Its clock is frozen until the test sets it.
 */
export class TestFolio extends InProcessCalls {
  readonly #clock: { now: number };

  constructor({ now = new Date() }: TestFolioOptions = {}) {
    const clock = { now: timeOf(now) };
    const rpcs = new InProcessRpcs({
      backend: new MemoryNode(() => clock.now),
      signer: new EphemeralSigner(),
      version: "testing",
    });
    super(
      new InProcessTransport({
        run: (...call) => rpcs.run(...call),
        stream: (...call) => rpcs.stream(...call),
        close: () => rpcs.stop(),
      }),
    );
    this.#clock = clock;
  }

  get now(): Date {
    return new Date(this.#clock.now);
  }

  /** Sets the clock. @throws RangeError if it would go back, because drawn numbers have dates */
  set now(time: Date | string) {
    const next = timeOf(time);
    if (next < this.#clock.now) {
      const [from, to] = [this.now.toISOString(), new Date(next).toISOString()];
      throw new RangeError(`the clock can't go back from ${from} to ${to}: create a new TestFolio instead`);
    }
    this.#clock.now = next;
  }
}

function timeOf(time: Date | string): number {
  const ms = new Date(time).getTime();
  if (!Number.isNaN(ms)) return ms;
  throw new RangeError(`now must be a Date, or a string such as 2026-12-31T23:59:59Z, not ${JSON.stringify(time)}`);
}

/** Signs checkpoints with a key that exists only in memory. */
class EphemeralSigner implements CheckpointSigner {
  #pair: { readonly publicKey: KeyObject; readonly privateKey: KeyObject } | undefined;

  async sign(text: string) {
    this.#pair ??= generateKeyPairSync("ed25519");
    const { publicKey, privateKey } = this.#pair;
    return {
      publicKey: publicKey.export({ type: "spki", format: "der" }).toString("base64"),
      signature: sign(null, Buffer.from(text), privateKey).toString("base64"),
    };
  }
}
