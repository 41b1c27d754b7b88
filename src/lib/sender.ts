/** The identity that a command is authorized by. */
interface Sender {
  readonly principal: string;
  readonly keyId?: string | undefined;
}

/**
 * Explains why a sender is not authorized; undefined if it is. The node that accepted the command may not have known of
 * a revocation yet. Like everything in apply, it must be deterministic.
 * @param steadyTime the entry's steady time
 * @returns the explanation as it is stored at this level (messages.ts)
 */
export type SenderCheck = (sender: Sender, steadyTime: number, level: number) => string | undefined;
