// The way to the API server of one context. The official client reads the kubeconfig, authenticates, keeps watches
// going and forwards ports.
//
// Objects travel as plain JSON, and not through the client's typed models. Those leave out each field that they do not
// know, so the cluster would get something else than the user's manifest says, and could not report a misspelt field.
import { request as requestHttp, type IncomingMessage } from "node:http";
import { request as requestHttps, type RequestOptions } from "node:https";
import { Duplex, PassThrough } from "node:stream";
import { text } from "node:stream/consumers";
import { setTimeout as elapse } from "node:timers/promises";
import type * as Client from "@kubernetes/client-node";
import { ClusterError } from "../../cluster/index.js";
import { commandToInstall, messageOf, unknownName, UsageError } from "../../common/index.js";
import { keepReadable } from "../../history/index.js";
import { keepWatching } from "./keep-watching.js";

const callLimitMs = 30_000;
const tooManyRequests = 429;
/** A call that meets a rate limit is sent at most this often. */
const maxAttempts = 10;

/** The API server has refused a request, or could not be reached, in which case `status` is null. */
export class ApiError extends ClusterError {
  constructor(
    readonly status: number | null,
    message: string,
    hint: string | null = null,
    /** The reasons that the answer gives as values, such as `DisruptionBudget`. */
    readonly causes: readonly string[] = [],
  ) {
    super(message, hint);
  }
}

/** The official client is an optional peer, because it is as large as the rest of an installation. */
export class MissingClientError extends UsageError {
  constructor(command: string) {
    super("the client of Kubernetes is not installed, or not in the version that Minos needs", `run: ${command}`);
  }
}

/** Whether a disruption budget has forbidden an eviction. Its status is that of a rate limit, so only the cause tells. */
export const isRefusedByBudget = (error: unknown): boolean =>
  error instanceof ApiError && error.causes.includes("DisruptionBudget");

/** Resolves with null if the API server answers the call with one of these statuses. */
export const unlessStatus = <T>(statuses: readonly number[], call: Promise<T>): Promise<T | null> =>
  call.catch((error: unknown) => {
    if (error instanceof ApiError && error.status !== null && statuses.includes(error.status)) return null;
    throw error;
  });

/** Where the objects of one kind are. */
export interface Collection {
  readonly path: string;
  readonly isNamespaced: boolean;
}

export interface Watched<T> {
  list(): readonly T[];
  stop(): void;
}

type Method = "GET" | "POST" | "PATCH" | "DELETE";

export class Api {
  readonly #resources = new Map<string, readonly Client.V1APIResource[]>();

  private constructor(
    readonly context: string,
    private readonly client: typeof Client,
    private readonly config: Client.KubeConfig,
  ) {}

  /**
   * Loads the kubeconfig, and sends nothing. Rejects with MissingClientError, or with another UsageError unless `context`
   * names one of its contexts.
   */
  static async connect(context: string | undefined): Promise<Api> {
    const command = commandToInstall(["@kubernetes/client-node"]);
    if (command !== null) throw new MissingClientError(command);

    // The client takes about a second to load, so only a command that talks to a cluster does that.
    const client = await import("@kubernetes/client-node");
    const config = new client.KubeConfig();
    try {
      config.loadFromDefault();
    } catch (error) {
      // The rest of a parser's message quotes the file, which holds credentials.
      const [firstLine] = messageOf(error).split("\n");
      throw new UsageError(`the kubeconfig cannot be read: ${firstLine}`, "check the variable KUBECONFIG");
    }

    // Without any kubeconfig, the client makes up a context for localhost:8080.
    const names = config.getContexts().flatMap(({ name }) => (name === "loaded-context" ? [] : name));
    if (names.length === 0)
      throw new UsageError("Minos finds no kubeconfig with a context", "check the variable KUBECONFIG");
    if (context === undefined)
      throw new UsageError(
        "name the cluster for this test, because Minos never takes the current context by itself",
        `add --context NAME; your kubeconfig has ${names.join(", ")}`,
      );
    if (!names.includes(context)) throw unknownName("context", context, names, "--context: ");
    // The name may look like a secret of the environment, but the commands that Minos prints must have it.
    for (const word of [context, ...context.split(/[^\w+-]/), ...context.split(/[\W_]/)]) keepReadable(word);
    config.setCurrentContext(context);
    return new Api(context, client, config);
  }

  /** Makes one call, and returns its JSON. A PATCH is a merge patch. Rejects with ApiError. */
  async call<T = unknown>(method: Method, path: string, body?: object): Promise<T> {
    const response = await this.#send(method, path, AbortSignal.timeout(callLimitMs), body);
    return JSON.parse(await text(response)) as T;
  }

  /** Reads a text, such as the metrics of a kubelet. Rejects with ApiError. */
  async readText(path: string, limitMs: number): Promise<string> {
    return text(await this.#send("GET", path, AbortSignal.timeout(limitMs)));
  }

  /** Reads an object, or resolves with null if there is none. */
  find<T>(path: string): Promise<T | null> {
    return unlessStatus([404], this.call<T>("GET", path));
  }

  async list<T>(path: string): Promise<readonly T[]> {
    const { items } = await this.call<{ readonly items: readonly T[] }>("GET", path);
    return items;
  }

  /** Opens a stream, such as a log, which lasts until `signal` aborts. */
  stream(path: string, signal: AbortSignal): Promise<IncomingMessage> {
    return this.#send("GET", path, signal);
  }

  /** Finds where the objects of a kind are. Resolves with null if the cluster does not know the kind. */
  async collectionOf(apiVersion: string, kind: string, namespace: string): Promise<Collection | null> {
    const base = apiVersion.includes("/") ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
    const lookUp = () => this.#resources.get(base)?.find((known) => known.kind === kind && !known.name.includes("/"));
    if (lookUp() === undefined) {
      const listing = await this.find<Client.V1APIResourceList>(base);
      this.#resources.set(base, listing?.resources ?? []);
    }

    const resource = lookUp();
    if (resource === undefined) return null;
    const scope = resource.namespaced ? `/namespaces/${namespace}` : "";
    return { path: `${base}${scope}/${resource.name}`, isNamespaced: resource.namespaced };
  }

  /**
   * Keeps a copy of a collection, and calls `onChange` with the last state of each object that changes or goes. Calls
   * `onLost` if the watch breaks and cannot be resumed.
   */
  async watch<T extends Client.KubernetesObject>(
    path: string,
    onLost: (error: Error) => void,
    onChange: (object: T, isGone: boolean) => void,
  ): Promise<Watched<T>> {
    const informer = this.client.makeInformer<T>(this.config, path, () => this.call("GET", path));
    informer.on("add", (object) => onChange(object, false));
    informer.on("update", (object) => onChange(object, false));
    informer.on("delete", (object) => onChange(object, true));

    const explain = (error: unknown): string => `Minos cannot watch ${path}: ${messageOf(error)}`;
    try {
      const stop = await keepWatching(informer, (error) => onLost(new ClusterError(explain(error))));
      return { list: () => informer.list(), stop };
    } catch (error) {
      throw new ClusterError(explain(error), this.#rightsHint);
    }
  }

  /** Connects to a port on the loopback address of a pod. If nothing listens there, the connection closes at once. */
  async forward(namespace: string, pod: string, port: number): Promise<Duplex> {
    const input = new PassThrough();
    const output = new PassThrough();
    const opened = await new this.client.PortForward(this.config)
      .portForward(namespace, pod, [port], output, null, input)
      .catch(({ message }: Error) => {
        throw new ApiError(null, `Minos cannot forward a port of the pod ${pod}: ${message}`, this.#rightsHint);
      });
    const socket = opened as NodeJS.EventEmitter & { terminate(): void };

    const connection = new Duplex({
      read: () => undefined,
      writev: (writes, done) => input.write(Buffer.concat(writes.map(({ chunk }) => chunk as Buffer)), done),
    });
    output.on("data", (chunk: Buffer) => connection.push(chunk));
    socket.once("close", () => connection.destroy());
    connection.once("close", () => socket.terminate());
    return connection;
  }

  get #rightsHint(): string {
    return `\`minos doctor --context ${this.context}\` names the rights that are missing`;
  }

  /** A rate limit refuses a call before anything is done, so any call may be sent again when the server says so. */
  async #send(method: Method, path: string, signal: AbortSignal, body?: object): Promise<IncomingMessage> {
    for (let attempt = 1; ; attempt++) {
      const response = await this.#request(method, path, signal, body).catch((error: unknown) => {
        const message = `the API server of the context ${this.context} does not answer: ${messageOf(error)}`;
        throw new ApiError(null, message, `try \`kubectl --context ${this.context} get nodes\``);
      });
      if ((response.statusCode ?? 0) < 300) return response;

      const refusal = await this.#refusalIn(response);
      if (refusal.status !== tooManyRequests || isRefusedByBudget(refusal) || attempt === maxAttempts) throw refusal;

      const waitS = Number(response.headers["retry-after"]);
      await elapse(1000 * (waitS >= 0 ? waitS : 1), null, { signal }).catch(() => Promise.reject(refusal));
    }
  }

  async #refusalIn(response: IncomingMessage): Promise<ApiError> {
    const { statusCode = 0 } = response;
    const answer = await text(response);
    const isJson = response.headers["content-type"] === "application/json";
    const { message, details }: Client.V1Status = isJson ? JSON.parse(answer) : { message: answer.trim() };

    const causes = (details?.causes ?? []).flatMap(({ reason }) => reason ?? []);
    const hint = statusCode === 403 ? this.#rightsHint : null;
    return new ApiError(statusCode, message ?? `status ${statusCode}`, hint, causes);
  }

  async #request(method: Method, path: string, signal: AbortSignal, body?: object): Promise<IncomingMessage> {
    const payload = body === undefined ? "" : JSON.stringify(body);
    const headers = {
      "content-type": method === "PATCH" ? "application/merge-patch+json" : "application/json",
      "content-length": Buffer.byteLength(payload),
      "user-agent": "minos",
    };
    const options: RequestOptions = { method, headers, signal };
    await this.config.applyToHTTPSOptions(options);

    const url = new URL(`${this.config.getCurrentCluster()?.server}${path}`);
    const request = url.protocol === "http:" ? requestHttp : requestHttps;
    return new Promise((resolve, reject) => request(url, options, resolve).on("error", reject).end(payload));
  }
}
