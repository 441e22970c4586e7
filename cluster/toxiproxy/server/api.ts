// The HTTP API of the built-in proxy server, with which Minos needs no Toxiproxy installed. It is the part of
// Toxiproxy's API that Minos calls, with the status codes and bodies of version 2.12. In addition,
// `GET /minos/counters` returns the exact byte counts of all proxies, and there is the toxic `late`.
import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { messageOf } from "../message-of.js";
import type { Address } from "../types.js";
import { formatAddress } from "./address.js";
import { ProxyCollection } from "./collection.js";
import { ApiError, decodeEnabled, decodeNewProxy, decodeNewToxic } from "./decode.js";
import { defaultLimits, type ProxyServerLimits } from "./limits.js";
import type { Proxy } from "./proxy.js";

export interface ProxyServerSettings {
  /** Where the API listens. Default 127.0.0.1, port 0. */
  readonly host?: string;
  readonly port?: number;
  readonly limits?: Partial<ProxyServerLimits>;
}

interface Reply {
  readonly status: number;
  readonly contentType?: string;
  readonly body?: string;
}

const json = (status: number, value: unknown): Reply => ({
  status,
  contentType: "application/json",
  body: JSON.stringify(value),
});
const noContent: Reply = { status: 204 };
const methodNotAllowed: Reply = { status: 405 };

function plainError(status: number, text: string): Reply {
  return { status, contentType: "text/plain; charset=utf-8", body: `${text}\n` };
}

/** Returns a proxy as the API shows it. Toxiproxy's answers have an empty field `Logger`, and so do these. */
function showProxy(proxy: Proxy): unknown {
  const { name, listen, upstream, enabled } = proxy;
  return { name, listen, upstream, enabled, Logger: {}, toxics: proxy.toxics };
}

type Handler = (body: string) => Reply | Promise<Reply>;
/** The handlers of one path, by HTTP method. */
type Route = Readonly<Partial<Record<string, Handler>>>;

/** The built-in proxy server. */
export class ProxyServer {
  private readonly limits: ProxyServerLimits;
  private readonly collection: ProxyCollection;
  private readonly http: Server;

  constructor(private readonly settings: ProxyServerSettings = {}) {
    this.limits = { ...defaultLimits, ...settings.limits };
    this.collection = new ProxyCollection(this.limits);
    this.http = createServer((request, response) => void this.serve(request, response));
    // Idle connections stay open. If the server closed one just as a client sent its next request, that would fail.
    this.http.keepAliveTimeout = 0;
  }

  /** Starts the API, and returns its address. Rejects with the operating system's error. */
  async listen(): Promise<Address> {
    const { host = "127.0.0.1", port = 0 } = this.settings;
    await once(this.http.listen({ host, port }), "listening");
    const bound = this.http.address();
    if (bound === null || typeof bound === "string")
      throw new Error("the proxy's API server is listening, but has no address");
    return { host: bound.address, port: bound.port };
  }

  /** Gives an accepted socket to the enabled proxy that listens at `address`. False if there is none. */
  adopt(socket: Socket, { host, port }: Address): boolean {
    const listen = formatAddress(host, port);
    const proxy = this.collection.all().find((candidate) => candidate.enabled && candidate.listen === listen);
    proxy?.accept(socket);
    return proxy !== undefined;
  }

  /** Ends every connection and listener. */
  async close(): Promise<void> {
    const closed = new Promise((resolve) => this.http.close(resolve));
    this.http.closeAllConnections();
    await this.collection.close();
    await closed;
  }

  private async serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const reply = await this.answer(request).catch((error: unknown) => {
      const status = error instanceof ApiError ? error.status : 500;
      return plainError(status, JSON.stringify({ error: messageOf(error), status }));
    });

    if (reply.contentType !== undefined) response.setHeader("Content-Type", reply.contentType);
    if (reply.contentType?.startsWith("text/plain") === true) response.setHeader("X-Content-Type-Options", "nosniff");
    // `writeHead` is avoided, because Node.js would then send the body in chunks, without a Content-Length.
    response.statusCode = reply.status;
    response.end(reply.body ?? "");
  }

  private async answer(request: IncomingMessage): Promise<Reply> {
    const route = this.route((request.url ?? "/").split("/").slice(1));
    if (route === null) return plainError(404, "404 page not found");
    const handler = route[request.method ?? ""];
    if (handler === undefined) return methodNotAllowed;

    // Like Toxiproxy, the server refuses browsers, so that no web page can change the proxies.
    if (request.headers["user-agent"]?.startsWith("Mozilla/") === true)
      return plainError(403, "User agent not allowed");
    return handler(await readBody(request, this.limits.requestBytes));
  }

  /** Returns the handlers for a path, given as its segments, or null if the API has no such path. */
  private route(segments: readonly string[]): Route | null {
    const { collection } = this;
    const [, name = "", , toxic = ""] = segments;
    if (segments.includes("")) return null;

    // Every second segment is a name, as in proxies/NAME/toxics/NAME.
    const pattern = segments.map((segment, index) => (index % 2 === 0 ? segment : "*")).join("/");
    switch (pattern) {
      case "version": {
        const body = '{"version": "minos"}\n';
        return { GET: () => ({ status: 200, contentType: "application/json;charset=utf-8", body }) };
      }
      case "proxies":
        return {
          GET: () => json(200, Object.fromEntries(collection.all().map((proxy) => [proxy.name, showProxy(proxy)]))),
          POST: async (body) => json(201, showProxy(await collection.create(decodeNewProxy(body)))),
        };
      case "proxies/*":
        return {
          POST: async (body) => json(200, showProxy(await collection.setEnabled(name, decodeEnabled(body)))),
          DELETE: () => collection.remove(name).then(() => noContent),
        };
      case "proxies/*/toxics":
        return { POST: (body) => this.addToxic(collection.get(name), body) };
      case "proxies/*/toxics/*":
        return { DELETE: () => removeToxic(collection.get(name), toxic) };
      case "minos/*":
        return name === "counters" ? { GET: () => json(200, collection.report()) } : null;
      default:
        return null;
    }
  }

  private addToxic(proxy: Proxy, body: string): Reply {
    const toxic = decodeNewToxic(body);
    if (proxy.toxics.some(({ name }) => name === toxic.name)) throw new ApiError("toxic already exists", 409);
    if (proxy.toxics.length >= this.limits.toxicsPerProxy)
      throw new ApiError(`more than ${this.limits.toxicsPerProxy} toxics`, 500);
    proxy.addToxic(toxic);
    return json(200, toxic);
  }
}

function removeToxic(proxy: Proxy, name: string): Reply {
  const toxic = proxy.toxics.find((candidate) => candidate.name === name);
  if (toxic === undefined) throw new ApiError("toxic not found", 404);
  proxy.removeToxic(toxic);
  return noContent;
}

async function readBody(request: IncomingMessage, maxBytes: number): Promise<string> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > maxBytes) throw new ApiError(`bad request body: more than ${maxBytes} bytes`, 400);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString("utf8");
}
