// The built-in server limits everything that a peer or a caller of its API could make grow. In particular, a toxic (a
// fault of a proxy) that delays bytes must not fill the memory. So when a "stream", one direction of a connection,
// holds too many bytes, the server stops reading from its source.

export const defaultLimits = {
  /** The limit of open connections over all proxies. Further ones are closed at once. */
  connections: 8192,
  /** Bytes that one stream of one connection may hold back before its source is no longer read. */
  heldBytesPerStream: 1 << 20,
  /** The bytes that all streams together may hold. An empty stream may always take one chunk, to make progress. */
  heldBytesTotal: 256 << 20,
  proxies: 4096,
  toxicsPerProxy: 64,
  /** The size limit of an API request. */
  requestBytes: 1 << 20,
};

export type ProxyServerLimits = Readonly<typeof defaultLimits>;

/** Counts the bytes that all streams of a server hold back. */
export class HeldBytes {
  total = 0;

  constructor(private readonly limits: ProxyServerLimits) {}

  /** Whether a stream that holds this many bytes must stop reading. */
  isFull(streamBytes: number): boolean {
    return (
      streamBytes >= this.limits.heldBytesPerStream || (streamBytes > 0 && this.total >= this.limits.heldBytesTotal)
    );
  }

  /** Whether a stream may read again. It must drain to half its limit first, so that it does not stop again at once. */
  hasRoom(streamBytes: number): boolean {
    return (
      streamBytes === 0 ||
      (streamBytes <= this.limits.heldBytesPerStream / 2 && this.total < this.limits.heldBytesTotal)
    );
  }
}
