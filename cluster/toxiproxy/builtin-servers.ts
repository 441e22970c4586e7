// Starts built-in proxy servers. All that one process of Minos starts live in one child process, because V8 then compiles
// their code once, and one wake-up serves many clusters. The child belongs to no run: it ends with its last user, or
// with its parent. If it dies, each of its servers reports that, and the next server gets a new process.
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { shared, weighAsMany, type Lease } from "../../common/index.js";
import { bundleProxyServer, compiledEntry } from "./build.js";
import { Child } from "./child.js";
import { readyTimeoutMs, type ProxyServerOptions, type RunningProxyServer } from "./running-server.js";
import type { FromServers, ToServers } from "./server/many-servers.js";
import type { FromRouter } from "./server/router.js";

const description = "built-in";

/** The text of the bundled server, which is built only once. */
let bundle: Promise<string> | null = null;

/** Returns the compiled main.js, or else writes a bundle to a temporary `directory` that the caller must remove. */
async function builtinEntry(): Promise<{ readonly path: string; readonly directory: string | null }> {
  const compiled = compiledEntry();
  if (compiled !== null) return { path: compiled, directory: null };

  bundle ??= bundleProxyServer();
  const text = await bundle;
  const directory = await mkdtemp(join(tmpdir(), "minos-proxy-"));
  const path = join(directory, "proxy-server.mjs");
  await writeFile(path, text);
  return { path, directory };
}

/** Gets the messages about one server, and null when the process ends. */
type Listener = (message: FromServers | null) => void;

class ServersProcess {
  readonly listeners = new Map<number, Listener>();
  #ended: Promise<void> | undefined;
  #starting: Promise<Child> | undefined;
  isBroken = false;
  lastId = 0;

  /** The process starts only for its first server. */
  start(): Promise<Child> {
    this.#starting ??= this.#spawn().catch((error: unknown) => {
      this.isBroken = true;
      throw error;
    });
    return this.#starting;
  }

  async #spawn(): Promise<Child> {
    const { path, directory } = await builtinEntry();
    const child = await Child.spawn(process.execPath, [path], {}, true);

    child.onMessage((message) => this.listeners.get((message as FromServers).id)?.(message as FromServers));
    this.#ended = child.ended.then(async () => {
      this.isBroken = true;
      for (const listener of this.listeners.values()) listener(null);
      if (directory !== null) await rm(directory, { recursive: true, force: true });
    });
    return child;
  }

  async stop(): Promise<void> {
    const child = await this.#starting?.catch(() => null);
    await child?.stop();
    await this.#ended;
  }
}

const leaseProcess = shared({
  open: () => new ServersProcess(),
  close: (servers) => servers.stop(),
  isBroken: (servers) => servers.isBroken,
});

/** Keeps the process alive while it has no server, for a caller that will start further ones. */
export const keepBuiltinServers = (): Pick<Lease<unknown>, "release"> => leaseProcess();

export async function startBuiltinServer({ port, onDeath }: ProxyServerOptions): Promise<RunningProxyServer> {
  const { value: servers, release } = leaseProcess();
  const child = await servers.start().catch(async (error: unknown) => {
    await release();
    throw error;
  });
  servers.lastId += 1;
  const id = servers.lastId;

  let isOpen = false;
  let onDone = (_problem: string | undefined): void => undefined;
  let onRouterMessage = (_message: FromRouter | null): void => undefined;
  servers.listeners.set(id, (message) => {
    if (message?.type === "router") return onRouterMessage(message.message);
    if (message !== null) return onDone(message.problem);

    onDone(`its process ${child.end}`);
    onRouterMessage(null);
    if (isOpen) onDeath?.(child.describeDeath(description));
  });

  /** Resolves to the problem, if there is one. A process that does not answer is of no use to any server, and is ended. */
  async function ask(request: ToServers): Promise<string | undefined> {
    if (child.end !== null) return `its process ${child.end}`;

    const { promise, resolve } = Promise.withResolvers<string | undefined>();
    onDone = resolve;
    const timer = setTimeout(() => void child.stop(), readyTimeoutMs);
    child.send(request);
    return promise.finally(() => clearTimeout(timer));
  }

  let stopping: Promise<void> | undefined;
  async function stop(): Promise<void> {
    isOpen = false;
    await ask({ type: "close", id });
    servers.listeners.delete(id);
    onRouterMessage(null);
    await release();
  }

  const problem = await ask({ type: "open", id, port });
  if (problem !== undefined) {
    await stop();
    throw new Error(`the built-in proxy server did not start: ${problem}\n${child.tail()}`);
  }

  isOpen = true;
  if (servers.listeners.size === 2) weighAsMany(child.pid);
  return {
    description,
    api: `http://127.0.0.1:${port}`,
    pid: child.pid,
    router: {
      send: (message) => child.send({ type: "router", id, message } satisfies ToServers),
      onMessage(listener) {
        onRouterMessage = listener;
      },
    },
    stop() {
      stopping ??= stop();
      return stopping;
    },
  };
}
