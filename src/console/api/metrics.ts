/** How much a node has drawn since it started, read from its metrics. */
export interface DrawnSoFar {
  readonly numbers: number;
  /** The number of draw calls; `seconds` is their total duration. */
  readonly calls: number;
  readonly seconds: number;
}

const LINE = /^(\w+)\{([^}]*)\} (\S+)/;

/** Parses just enough of the Prometheus text format to add up the draws of all sequences. */
export function drawnSoFar(text: string): DrawnSoFar {
  const sums = { numbers: 0, calls: 0, seconds: 0 };
  for (const line of text.split("\n")) {
    const [, name, labels = "", value] = LINE.exec(line) ?? [];
    if (name === "sequential_ids_generated_total" && labels.includes('status="success"')) sums.numbers += Number(value);
    if (name === "sequential_id_generation_duration_seconds_count") sums.calls += Number(value);
    if (name === "sequential_id_generation_duration_seconds_sum") sums.seconds += Number(value);
  }
  return sums;
}

/** The difference between two samples of one node. After a restart its counters begin at zero. */
export function drawnSince(before: DrawnSoFar, now: DrawnSoFar): DrawnSoFar {
  if (now.calls < before.calls || now.numbers < before.numbers) return now;
  return {
    numbers: now.numbers - before.numbers,
    calls: now.calls - before.calls,
    seconds: now.seconds - before.seconds,
  };
}
