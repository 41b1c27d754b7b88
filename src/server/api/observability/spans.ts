/** Distributed tracing. A trace may start at the caller, and continues at the leader. */
export interface Tracing {
  /** @param parent the caller's `traceparent` (W3C Trace Context); a missing or invalid one starts a new trace */
  begin(name: string, parent: string | undefined): CallSpan;
  /** Records a span that has already ended. @param parent the `traceparent` of a command */
  record(name: string, parent: string, span: FinishedSpan): void;
  /** Flushes the remaining spans. */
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
