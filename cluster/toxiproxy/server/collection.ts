// Holds all proxies of the built-in server. Their listeners start and stop one at a time, through a queue, so that two
// requests cannot race for a port.
import { noCounts, type CountersReport, type ProxyCounters } from "./counters.js";
import { ApiError, type ProxyInput } from "./decode.js";
import { HeldBytes, type ProxyServerLimits } from "./limits.js";
import { Proxy, type SharedResources } from "./proxy.js";

export class ProxyCollection {
  private readonly proxies = new Map<string, Proxy>();
  private readonly counters = new Map<string, ProxyCounters>();
  private readonly shared: SharedResources;
  private queue: Promise<unknown> = Promise.resolve();

  constructor(private readonly limits: ProxyServerLimits) {
    this.shared = { budget: new HeldBytes(limits), maxConnections: limits.connections, connections: 0 };
  }

  private exclusively<T>(action: () => Promise<T>): Promise<T> {
    const result = this.queue.then(action);
    this.queue = result.catch(() => undefined);
    return result;
  }

  all(): readonly Proxy[] {
    return [...this.proxies.values()];
  }

  get(name: string): Proxy {
    const proxy = this.proxies.get(name);
    if (proxy === undefined) throw new ApiError("proxy not found", 404);
    return proxy;
  }

  report(): CountersReport {
    return { atMs: performance.now(), proxies: Object.fromEntries(this.counters) };
  }

  /** Returns the counters for a proxy's name. They outlive the proxy, so that recreating it does not reset them. */
  private countersOf(name: string): ProxyCounters {
    const counters = this.counters.get(name) ?? noCounts();
    this.counters.set(name, counters);
    // To bound the memory, the oldest name is forgotten once there are many more names than there can be proxies.
    const [oldest = name] = this.counters.keys();
    if (this.counters.size > this.limits.proxies * 4) this.counters.delete(oldest);
    return counters;
  }

  create({ name, listen, upstream, enabled, redialMs }: ProxyInput): Promise<Proxy> {
    return this.exclusively(async () => {
      if (this.proxies.has(name)) throw new ApiError("proxy already exists", 409);
      if (this.proxies.size >= this.limits.proxies) throw new ApiError(`more than ${this.limits.proxies} proxies`, 500);

      const proxy = new Proxy(name, listen, upstream, this.countersOf(name), this.shared);
      proxy.redialMs = redialMs;
      if (enabled) await proxy.start();
      this.proxies.set(name, proxy);
      return proxy;
    });
  }

  setEnabled(name: string, enabled: boolean): Promise<Proxy> {
    return this.exclusively(async () => {
      const proxy = this.get(name);
      await (enabled ? proxy.start() : proxy.stop());
      return proxy;
    });
  }

  remove(name: string): Promise<void> {
    return this.exclusively(async () => {
      const proxy = this.get(name);
      this.proxies.delete(name);
      await proxy.close();
    });
  }

  close(): Promise<void> {
    return this.exclusively(async () => {
      const all = [...this.proxies.values()];
      this.proxies.clear();
      await Promise.all(all.map((proxy) => proxy.close()));
    });
  }
}
