/** Calls as parts of a trace that began somewhere else, and goes on at the leader. */
export interface Tracing {
  /** @param parent the caller's `traceparent` (W3C Trace Context); a missing or invalid one starts a new trace */
  begin(name: string, parent: string | undefined): CallSpan;
  /** What is known only once it is over. @param parent as a command carries it */
  record(name: string, parent: string, span: FinishedSpan): void;
  /** Sends what is left. */
  stop(): Promise<void>;
}

export interface CallSpan {
  /** To pass on to the next node; undefined if this trace isn't sampled. */
  readonly traceparent: string | undefined;
  end(attributes: SpanAttributes, failure?: string): void;
}

export interface FinishedSpan {
  /** ms since the epoch. */
  readonly startedAt: number;
  readonly endedAt: number;
  readonly attributes: SpanAttributes;
}

export type SpanAttributes = Readonly<Record<string, string | number>>;
