// A limit on everything that a peer or a caller of the API could make grow.

export interface ProxyServerLimits {
  /** The limit of open connections over all proxies. Further ones are closed at once. */
  readonly connections: number;
  /** Bytes that one stream of one connection may hold back before its source is no longer read. */
  readonly heldBytesPerStream: number;
  /** The limit over all streams. An empty stream may always take one chunk, to make progress. */
  readonly heldBytesTotal: number;
  readonly proxies: number;
  readonly toxicsPerProxy: number;
  /** The size limit of an API request. */
  readonly requestBytes: number;
}

export const defaultLimits: ProxyServerLimits = {
  connections: 8192,
  heldBytesPerStream: 1 << 20,
  heldBytesTotal: 256 << 20,
  proxies: 4096,
  toxicsPerProxy: 64,
  requestBytes: 1 << 20,
};

/** Bytes held back by all streams of a server. */
export class HeldBytes {
  total = 0;

  constructor(private readonly limits: ProxyServerLimits) {}

  /** Whether a stream that holds `own` bytes must stop reading. */
  isFull(own: number): boolean {
    return own >= this.limits.heldBytesPerStream || (own > 0 && this.total >= this.limits.heldBytesTotal);
  }

  /** Whether it may read again; half the limit, so that it does not flutter. */
  hasRoom(own: number): boolean {
    return own === 0 || (own <= this.limits.heldBytesPerStream / 2 && this.total < this.limits.heldBytesTotal);
  }
}
