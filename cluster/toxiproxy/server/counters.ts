// The built-in server's counters. They are kept by name, so recreating a proxy does not reset them.

export interface StreamCounters {
  /** Read from the source socket. */
  offeredBytes: number;
  /** Handed to the kernel for the destination socket. */
  deliveredBytes: number;
  /** Offered, and never to be delivered: the connection that held them has ended. */
  lostBytes: number;
}

export interface ProxyCounters {
  readonly upstream: StreamCounters;
  readonly downstream: StreamCounters;
  openConnections: number;
  acceptedConnections: number;
}

/** The answer of `GET /minos/counters`. */
export interface CountersReport {
  /** The moment of the counts, on the server's monotonic clock. */
  readonly atMs: number;
  readonly proxies: Readonly<Record<string, ProxyCounters>>;
}

export const noCounts = (): ProxyCounters => ({
  upstream: { offeredBytes: 0, deliveredBytes: 0, lostBytes: 0 },
  downstream: { offeredBytes: 0, deliveredBytes: 0, lostBytes: 0 },
  openConnections: 0,
  acceptedConnections: 0,
});

export class CounterBook {
  private readonly byName = new Map<string, ProxyCounters>();

  constructor(private readonly maxNames: number) {}

  of(name: string): ProxyCounters {
    const known = this.byName.get(name);
    if (known !== undefined) return known;
    const fresh = noCounts();
    // At the limit, forget the oldest name.
    if (this.byName.size >= this.maxNames) {
      const oldest = this.byName.keys().next();
      if (oldest.done !== true) this.byName.delete(oldest.value);
    }
    this.byName.set(name, fresh);
    return fresh;
  }

  report(): CountersReport {
    return { atMs: performance.now(), proxies: Object.fromEntries(this.byName) };
  }
}
