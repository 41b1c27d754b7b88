/** What nodes have done, according to their metrics. */
export interface Work {
  readonly numbers: number;
  /** How many calls asked for numbers; `seconds` is their total duration. */
  readonly calls: number;
  readonly seconds: number;
  /** How many log entries a leader appended; `commands` is how many commands they held. */
  readonly entries: number;
  readonly commands: number;
}

type Field = keyof Work;

/** The `indirect_` metrics count the numbers of reservations and of the shop's invoices. */
const FIELD_OF_METRIC = new Map<string, Field>([
  ["sequential_ids_generated_total", "numbers"],
  ["indirect_numbers_total", "numbers"],
  ["sequential_id_generation_duration_seconds_count", "calls"],
  ["indirect_number_duration_seconds_count", "calls"],
  ["sequential_id_generation_duration_seconds_sum", "seconds"],
  ["indirect_number_duration_seconds_sum", "seconds"],
  ["raft_commands_per_entry_count", "entries"],
  ["raft_commands_per_entry_sum", "commands"],
]);

const LINE = /^(\w+)(?:\{([^}]*)\})? (\S+)/;

function workWith(value: (field: Field) => number): Record<Field, number> {
  return {
    numbers: value("numbers"),
    calls: value("calls"),
    seconds: value("seconds"),
    entries: value("entries"),
    commands: value("commands"),
  };
}

export function totalWork(all: readonly Work[]): Work {
  return workWith((field) => all.reduce((sum, work) => sum + work[field], 0));
}

export interface Reading {
  /**
   * Identifies the process whose counters these are. A restart resets them, and a proxy may pass each request to another
   * node. Metrics don't name their node, so this is its start time and the list of its peers.
   */
  readonly process: string;
  /** Since the process started. */
  readonly work: Work;
}

/** Parses just enough of the Prometheus text format. Returns undefined if the text isn't a node's metrics. */
export function readMetrics(text: string): Reading | undefined {
  const work = workWith(() => 0);
  const identity: string[] = [];
  let isRecognised = false;
  for (const line of text.split("\n")) {
    const [, name = "", labels = "", value = ""] = LINE.exec(line) ?? [];
    if (name === "process_start_time_seconds") identity.push(value);
    if (name === "raft_peer_up") identity.push(labels);
    const field = FIELD_OF_METRIC.get(name);
    if (field === undefined) continue;
    isRecognised = true;
    if (field !== "numbers" || labels.includes('status="success"')) work[field] += Number(value);
  }
  return isRecognised ? { process: identity.join(), work } : undefined;
}

/** The difference between two readings of one process; undefined if its counters were reset in between. */
export function workSince(before: Work, now: Work): Work | undefined {
  const change = workWith((field) => now[field] - before[field]);
  return Object.values(change).some((value) => value < 0) ? undefined : change;
}
