import { tabList } from "./tab-storage.js";
import { isOutcomeUnknown } from "./write-state.js";

/** A write that is under way, or whose outcome is unknown. */
export interface OpenWrite {
  /** Its path and its key. */
  readonly id: string;
  readonly path: string;
  readonly sentAt: string;
  /** Who or what it is for, so that the user recognizes it after a reload: "Ada Lovelace (39.90 EUR)". */
  readonly subject?: string | undefined;
  /** Only for a POST that its key makes safe to send again. */
  readonly request?: { readonly body: unknown; readonly key: string | undefined } | undefined;
}

export function writeId(path: string, key: unknown): string {
  return `${path} ${key ?? ""}`;
}

function asWarning(write: OpenWrite): OpenWrite {
  return { ...write, request: undefined };
}

const WRITES_MAX = 20;
const STORED = tabList<OpenWrite>("folio-writes");

/** Remembers writes until their outcome is known, so that a reload loses neither the warning nor the key. */
export class OpenWrites {
  #writes = STORED.read();
  readonly #earlierIds = new Set(this.#writes.map(({ id }) => id));

  /** The writes from before the reload. Later ones still have their forms. */
  get earlier(): readonly OpenWrite[] {
    return this.#writes.filter(({ id }) => this.#earlierIds.has(id));
  }

  /** @throws Error without sending, if the write could repeat one from before the reload under a new key */
  async track<Result>(write: OpenWrite, send: () => Promise<Result>): Promise<Result> {
    const { id, path } = write;
    const known = this.#writes.find((other) => other.id === id);
    if (known === undefined && this.earlier.some((other) => other.path === path && other.request)) {
      throw new Error("Nothing was sent. First send or dismiss the earlier request at the top of the page.");
    }
    // The user may have left a form that is still waiting, and entered its request again. Resending the first one would
    // then repeat the effect, so it only keeps its warning.
    if (known === undefined) this.#store(this.#writes.map((other) => (other.path === path ? asWarning(other) : other)));
    const keep = () => this.#store([...this.#writes.filter((other) => other.id !== id), known ?? write]);
    keep();
    try {
      const result = await send();
      this.forget(id);
      return result;
    } catch (failure) {
      // A rejected retry says nothing about the first attempt.
      if (isOutcomeUnknown(failure)) keep();
      else if (known === undefined) this.forget(id);
      throw failure;
    }
  }

  forget(id: string): void {
    this.#earlierIds.delete(id);
    this.#store(this.#writes.filter((write) => write.id !== id));
  }

  /**
   * Forgets the request of a form that the user has left. They may enter it again under a new key, and a resend would
   * then be a second order, refund or draw.
   * @param isWarned the form has shown its warning. If not, that is kept, because a reload may have aborted the request
   */
  abandon(key: string, isWarned: boolean): void {
    const left = (write: OpenWrite) => (isWarned ? [] : asWarning(write));
    this.#store(this.#writes.flatMap((write) => (write.id === writeId(write.path, key) ? left(write) : write)));
  }

  /** Signing out forgets everything. Another caller only keeps the warnings, because idempotency keys are per caller. */
  changeCaller(isSignedOut: boolean): void {
    this.#store(isSignedOut ? [] : this.#writes.map((write) => ({ ...asWarning(write), subject: undefined })));
  }

  #store(writes: readonly OpenWrite[]): void {
    this.#writes = writes.slice(-WRITES_MAX);
    STORED.write(this.#writes);
  }
}
