// Controls a proxy through toxiproxy-node-client. That client has no time-outs, does not encode
// names, loses error texts and does not track toxics, so this file makes up for it. A request
// cannot be aborted; after a time-out, its answer is ignored.
import { Proxy, Toxic, Toxiproxy } from "toxiproxy-node-client";
import { within } from "../../common/index.js";
import { messageOf } from "./message-of.js";
import { formatAddress, parseAddress } from "./server/address.js";
import { sameAttributes, type DesiredProxy, type DesiredToxic } from "./desired.js";
import type { Address } from "./types.js";

/** The proxy server did not do what was asked of it. */
export class ProxyServerError extends Error {
  override readonly name = "ProxyServerError";
  constructor(
    message: string,
    /** The HTTP status, or null without an answer. */
    readonly status: number | null = null,
    /** No answer in time: the call may have been carried out, or hang. */
    readonly timedOut: boolean = false,
  ) {
    super(message);
  }
}

const statusMeaning: ReadonlyMap<number | null, string> = new Map([
  [400, "the server found the request malformed"],
  [404, "the server does not know it (was it restarted?)"],
  [409, "the name is taken"],
  [500, "the server could not do it (is the listen address taken?)"],
  [503, "the server hung"],
]);

function explain(what: string, error: unknown): ProxyServerError {
  const message = messageOf(error);
  // toxiproxy-node-client gives the status only as text.
  const found = /status code (\d+)/.exec(message)?.[1];
  const status = found === undefined ? null : Number(found);
  const meaning = statusMeaning.get(status) ?? "is the proxy server alive?";
  return new ProxyServerError(`${what}: ${message} (${meaning})`, status, status === 503);
}

/** Proxies as `GET /proxies` lists them; the client's own reading drops the toxics. */
export interface ServerProxy {
  readonly enabled: boolean;
  readonly toxics: readonly (Pick<DesiredToxic, "name" | "attributes"> & { readonly type: string })[];
}

/** Short, because a proxy whose change hangs is made again, and the fault waits for that. */
const callTimeoutMs = 3000;
/** Long, because a proxy that is missing at boot ends the run, and a busy machine may only be slow. */
const bootTimeoutMs = 20_000;

export class RemoteServer {
  readonly client: Toxiproxy;

  constructor(api: string) {
    this.client = new Toxiproxy(api);
  }

  async call<T>(what: string, act: () => Promise<T>, timeoutMs = callTimeoutMs): Promise<T> {
    const asked = act().catch((error: unknown) => Promise.reject(explain(what, error)));
    if ((await within(timeoutMs, Promise.allSettled([asked]))) !== null) return asked;
    throw new ProxyServerError(`${what}: no answer within ${timeoutMs} ms`, null, true);
  }

  async list(): Promise<ReadonlyMap<string, ServerProxy>> {
    const { data } = await this.call("list the proxies", () =>
      this.client.getApi().get<Readonly<Record<string, ServerProxy>>>(`${this.client.host}/proxies`),
    );
    return new Map(Object.entries(data));
  }

  create(
    name: string,
    listen: string,
    upstream: string,
    enabled: boolean,
    redialMs: number,
    timeoutMs = callTimeoutMs,
  ): Promise<Proxy> {
    if (!/^[A-Za-z0-9._-]+$/.test(name)) throw new ProxyServerError(`"${name}" cannot be a proxy's name in a URL`);
    // Toxiproxy ignores fields that it does not know.
    const body = { name, listen, upstream, enabled, redial_ms: redialMs };
    return this.call(`create proxy ${name} on ${listen}`, () => this.client.createProxy(body), timeoutMs);
  }
}

const enableTries = 10;
const enableRetryMs = 100;

/** One proxy and its last known state. */
export class RemoteProxy {
  private enabled: boolean;
  private readonly toxics = new Map<string, Toxic<Readonly<Record<string, number>>>>();

  private constructor(
    private readonly server: RemoteServer,
    private proxy: Proxy,
    private readonly redialMs: number,
  ) {
    this.enabled = proxy.enabled;
  }

  static async create(
    server: RemoteServer,
    name: string,
    listen: Address,
    upstream: Address,
    redialMs = 0,
  ): Promise<RemoteProxy> {
    const from = formatAddress(listen.host, listen.port);
    const to = formatAddress(upstream.host, upstream.port);
    return new RemoteProxy(server, await server.create(name, from, to, true, redialMs, bootTimeoutMs), redialMs);
  }

  get name(): string {
    return this.proxy.name;
  }

  get listen(): Address {
    return parseAddress(this.proxy.listen);
  }

  /** Replaces the known state with the server's. */
  refresh(seen: ServerProxy): void {
    this.toxics.clear();
    this.enabled = seen.enabled;
    for (const { name, type, attributes } of seen.toxics) {
      const body = { name, type: type as Toxic<unknown>["type"], stream: "upstream" as const, toxicity: 1, attributes };
      this.toxics.set(name, new Toxic(this.proxy.api, this.proxy.getPath(), body));
    }
  }

  /**
   * Brings the proxy into the desired state. Returns why it had to be recreated, or null.
   * Recreating ends all its connections and loses the bytes that it held.
   */
  async become(desired: DesiredProxy): Promise<string | null> {
    try {
      await this.step(desired);
      return null;
    } catch (error) {
      if (!(error instanceof ProxyServerError && error.timedOut)) throw error;
      return this.recreate(desired, error.message);
    }
  }

  /** Stops first and starts last, so that no byte passes a proxy that is only half changed. */
  private async step(desired: DesiredProxy): Promise<void> {
    if (this.enabled && !desired.enabled) await this.setEnabled(false);
    for (const [name, toxic] of this.toxics) {
      if (desired.toxics.some((other) => other.name === name && sameAttributes(other.attributes, toxic.attributes)))
        continue;
      await this.server.call(`remove toxic ${name} of ${this.name}`, () => toxic.remove());
      this.toxics.delete(name);
    }
    for (const { name, type, stream, attributes } of desired.toxics) {
      if (this.toxics.has(name)) continue;
      const add = () => this.proxy.addToxic({ name, type, stream, toxicity: 1, attributes });
      this.toxics.set(name, await this.server.call(`set toxic ${name} of ${this.name}`, add));
    }
    if (!this.enabled && desired.enabled) await this.enable();
  }

  private async setEnabled(enabled: boolean): Promise<void> {
    const { listen, upstream } = this.proxy;
    await this.server.call(`${enabled ? "enable" : "disable"} ${this.name}`, () =>
      this.proxy.update({ enabled, listen, upstream }),
    );
    this.enabled = enabled;
  }

  /** Retries, because another program may briefly hold the port of a disabled proxy. */
  private async enable(): Promise<void> {
    for (let tries = 1; ; tries++) {
      try {
        return await this.setEnabled(true);
      } catch (error) {
        const worthWaiting = error instanceof ProxyServerError && error.status === 500;
        if (!worthWaiting || tries >= enableTries) throw error;
        await new Promise((resolve) => setTimeout(resolve, enableRetryMs));
      }
    }
  }

  /** Deletes the proxy and creates it with the same name and address. Resolves to the reason. */
  async recreate(desired: DesiredProxy, reason: string): Promise<string> {
    await this.server
      .call(`delete ${this.name}`, () => this.proxy.remove())
      .catch((error: unknown) => {
        // It is already gone.
        if (!(error instanceof ProxyServerError && error.status === 404)) throw error;
      });
    const { name, listen, upstream } = this.proxy;
    this.proxy = await this.server.create(name, listen, upstream, false, this.redialMs);
    this.toxics.clear();
    this.enabled = false;
    await this.step(desired);
    return reason;
  }
}
