// The counts of bytes and connections that the built-in server keeps for each proxy. Minos confirms faults by them.

/** The bytes of one direction of a proxy, summed over all of its connections. */
export interface StreamCounters {
  /** The bytes that were read from the source socket. */
  offeredBytes: number;
  /** The bytes that were handed to the kernel for the destination socket. */
  deliveredBytes: number;
  /** The bytes that were offered and have left the traffic, because their connection has ended or they are to be late. */
  lostBytes: number;
  /** The bytes that the toxic `late` holds now (late-bytes.ts). */
  lateHeldBytes: number;
  /** The bytes that it has handed to the kernel for a socket that was still open. */
  lateDeliveredBytes: number;
}

export interface ProxyCounters {
  /** The direction from the side that has opened a connection to the proxy's target. */
  upstream: StreamCounters;
  /** The opposite direction. */
  downstream: StreamCounters;
  openConnections: number;
  acceptedConnections: number;
}

const noBytes = (): StreamCounters => ({
  offeredBytes: 0,
  deliveredBytes: 0,
  lostBytes: 0,
  lateHeldBytes: 0,
  lateDeliveredBytes: 0,
});

/** Returns new counters that are all zero. */
export const noCounts = (): ProxyCounters => ({
  upstream: noBytes(),
  downstream: noBytes(),
  openConnections: 0,
  acceptedConnections: 0,
});

/** The answer of `GET /minos/counters`. */
export interface CountersReport {
  /** The moment of the counts, on the server's monotonic clock. */
  readonly atMs: number;
  readonly proxies: Readonly<Record<string, ProxyCounters>>;
}
