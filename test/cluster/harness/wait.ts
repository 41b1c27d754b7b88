/** Polling this slowly leaves the processor to the nodes. */
const POLL_MS = 50;

/** Polls until the condition holds. If it never does, the runner's time limit ends the test. */
export async function until(holds: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await holds())) await new Promise((resolve) => setTimeout(resolve, POLL_MS));
}

export function errorsOf(
  attempts: readonly { readonly counter: number | undefined; readonly outcome: number | string }[],
): (number | string)[] {
  return attempts.filter((attempt) => attempt.counter === undefined).map((attempt) => attempt.outcome);
}

/** Whether the node with this REST origin is ready. */
export async function serves(origin: string): Promise<boolean> {
  try {
    return (await fetch(`${origin}/ready`, { signal: AbortSignal.timeout(5000) })).ok;
  } catch {
    return false;
  }
}
