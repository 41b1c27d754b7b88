/** A transport's counters since it was created. */
export interface TransportStats {
  readonly framesSent: number;
  readonly framesReceived: number;
  /** Frames dropped for lack of a stream or of buffer space, or because they were too large. */
  readonly framesDropped: number;
  readonly bytesSent: number;
  readonly bytesReceived: number;
  /** Messages of kinds that only a newer version knows. */
  readonly messagesUnknown: number;
  /** Streams that came up. */
  readonly streamsOpened: number;
  /** Streams ended because of a malformed frame. */
  readonly streamsMalformed: number;
  /** The nodes, including strangers, that currently have a stream. */
  readonly peersConnected: number;
}

export type TransportCounters = { -readonly [name in Exclude<keyof TransportStats, "peersConnected">]: number };

export function newCounters(): TransportCounters {
  return {
    framesSent: 0,
    framesReceived: 0,
    framesDropped: 0,
    bytesSent: 0,
    bytesReceived: 0,
    messagesUnknown: 0,
    streamsOpened: 0,
    streamsMalformed: 0,
  };
}
