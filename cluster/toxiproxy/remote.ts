// Controls the proxies on a server through the package toxiproxy-node-client. That client has no time-outs, does not
// escape names in URLs, loses the texts of errors and does not track a proxy's "toxics", Toxiproxy's word for its
// faults. This file makes up for all four. A request cannot be aborted, so after a time-out its answer is ignored.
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
    /** Whether no answer came in time. The call may have been carried out nevertheless, or may still hang. */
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

function toServerError(action: string, error: unknown): ProxyServerError {
  const message = messageOf(error);
  // toxiproxy-node-client gives the status only as text.
  const found = /status code (\d+)/.exec(message)?.[1];
  const status = found === undefined ? null : Number(found);
  const meaning = statusMeaning.get(status) ?? "is the proxy server alive?";
  return new ProxyServerError(`${action}: ${message} (${meaning})`, status, status === 503);
}

/** A proxy as `GET /proxies` lists it. Minos reads that list itself, because the client drops the toxics. */
export interface ServerProxy {
  readonly enabled: boolean;
  readonly toxics: readonly (Pick<DesiredToxic, "name" | "attributes"> & { readonly type: string })[];
}

/**
 * The time limit of an API call. It is short, because a proxy whose change hangs is recreated only after this time, and
 * the fault that wanted the change is delayed until then.
 */
const callTimeoutMs = 3000;
/**
 * The time limit for creating a proxy at the boot. It is long, because a failure then ends the run, and a busy machine
 * may only be slow.
 */
const bootTimeoutMs = 20_000;

export class RemoteServer {
  readonly client: Toxiproxy;

  constructor(api: string) {
    this.client = new Toxiproxy(api);
  }

  /** Makes a request with a time limit. Rejects with a ProxyServerError whose message begins with `action`. */
  async call<T>(action: string, request: () => Promise<T>, timeoutMs = callTimeoutMs): Promise<T> {
    const answer = request().catch((error: unknown) => Promise.reject(toServerError(action, error)));
    if ((await within(timeoutMs, Promise.allSettled([answer]))) !== null) return answer;
    throw new ProxyServerError(`${action}: no answer within ${timeoutMs} ms`, null, true);
  }

  async list(): Promise<ReadonlyMap<string, ServerProxy>> {
    const { data } = await this.call("list the proxies", () =>
      this.client.getApi().get<Readonly<Record<string, ServerProxy>>>(`${this.client.host}/proxies`),
    );
    return new Map(Object.entries(data));
  }

  /** Creates a proxy from `listen` to `upstream`. `redialMs` is how long it keeps dialling an upstream that refuses. */
  create(
    name: string,
    listen: string,
    upstream: string,
    enabled: boolean,
    redialMs: number,
    timeoutMs = callTimeoutMs,
  ): Promise<Proxy> {
    if (!/^[A-Za-z0-9._-]+$/.test(name))
      throw new ProxyServerError(`"${name}" cannot be the name of a proxy, because that name must fit into a URL`);
    // Only the built-in server knows `redial_ms`. Toxiproxy ignores unknown fields.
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
  refresh(actual: ServerProxy): void {
    this.toxics.clear();
    this.enabled = actual.enabled;
    for (const { name, type, attributes } of actual.toxics) {
      // These objects serve only to compare attributes and to remove the toxic, so any stream will do.
      const body = { name, type: type as Toxic<unknown>["type"], stream: "upstream" as const, toxicity: 1, attributes };
      this.toxics.set(name, new Toxic(this.proxy.api, this.proxy.getPath(), body));
    }
  }

  /**
   * Brings the proxy into the desired state. Returns why it had to be recreated, or null.
   * Recreating ends all its connections and loses the bytes that it held.
   */
  async reconcile(desired: DesiredProxy): Promise<string | null> {
    try {
      await this.applyChanges(desired);
      return null;
    } catch (error) {
      if (!(error instanceof ProxyServerError && error.timedOut)) throw error;
      return this.recreate(desired, error.message);
    }
  }

  /** Changes the proxy. It is disabled first and enabled last, so that no byte passes while it is half changed. */
  private async applyChanges(desired: DesiredProxy): Promise<void> {
    if (this.enabled && !desired.enabled) await this.setEnabled(false);

    for (const [name, toxic] of this.toxics) {
      const isDesired = desired.toxics.some(
        (wanted) => wanted.name === name && sameAttributes(wanted.attributes, toxic.attributes),
      );
      if (isDesired) continue;
      await this.server.call(`remove toxic ${name} of ${this.name}`, () => toxic.remove());
      this.toxics.delete(name);
    }

    for (const { name, type, stream, attributes } of desired.toxics) {
      if (this.toxics.has(name)) continue;
      // The client's types lack the toxic that only the built-in server has.
      const body = { name, type: type as Toxic<unknown>["type"], stream, toxicity: 1, attributes };
      const add = () => this.proxy.addToxic(body);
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

  /** Enables the proxy. Retries, because another program may briefly hold the port of a disabled proxy. */
  private async enable(): Promise<void> {
    for (let tries = 1; ; tries++) {
      try {
        return await this.setEnabled(true);
      } catch (error) {
        const mayBePortInUse = error instanceof ProxyServerError && error.status === 500;
        if (!mayBePortInUse || tries >= enableTries) throw error;
        await new Promise((resolve) => setTimeout(resolve, enableRetryMs));
      }
    }
  }

  /** Deletes the proxy and creates it again, with the same name and address. Returns `reason`, why this was needed. */
  async recreate(desired: DesiredProxy, reason: string): Promise<string> {
    await this.server
      .call(`delete ${this.name}`, () => this.proxy.remove())
      .catch((error: unknown) => {
        // The proxy may be gone already.
        if (!(error instanceof ProxyServerError && error.status === 404)) throw error;
      });

    const { name, listen, upstream } = this.proxy;
    this.proxy = await this.server.create(name, listen, upstream, false, this.redialMs);
    this.toxics.clear();
    this.enabled = false;
    await this.applyChanges(desired);
    return reason;
  }
}
