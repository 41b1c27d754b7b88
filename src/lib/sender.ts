/** The caller that sent a command, and the API key that it used. */
interface Sender {
  readonly principal: string;
  readonly keyId?: string | undefined;
}

/**
 * Explains why a sender is not authorized; undefined if it is. The node that accepted the command has checked the API
 * key already, but may not have known yet that it was revoked, so apply checks again. Like everything in apply, this
 * must be deterministic.
 * @param steadyTime the entry's steady time
 * @returns the explanation as an encoded message (messages.ts)
 */
export type SenderCheck = (sender: Sender, steadyTime: number) => string | undefined;
