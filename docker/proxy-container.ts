// The container of Toxiproxy. It publishes its API and the clients' ports on 127.0.0.1, through the front network,
// which is the only one that this machine can reach (layout.ts). It also joins each node's network, under the names of
// all other nodes.
//
// Counting bytes and trying connections need Node.js and `ss` in Toxiproxy's network namespace (namespace-tools.ts).
// The official image has neither, so it gets a sidecar container that shares the namespace.
import { join } from "node:path";
import type Docker from "dockerode";
import { withLimit } from "../common/index.js";
import { ClusterError, getText, requireBooted, type Address } from "../cluster/index.js";
import { callEngine, inspectContainer, startTimeout } from "./engine.js";
import { startHelper, type RunInEngine } from "./helper-container.js";
import { containerUser } from "./host-files.js";
import type { ToxiproxyImage } from "./images.js";
import { labelsOf, nameOf } from "./labels.js";
import { apiPort, type ClusterLayout, type NodeLayout } from "./layout.js";
import { hostConfig, proxyLimits } from "./limits.js";
import { ContainerLog } from "./log.js";
import { NamespaceTools } from "./namespace-tools.js";

const apiPollMs = 20;
/** How long Toxiproxy's API may take to answer after the start. */
const apiReadyMs = 10_000;
/**
 * The idle time after which `NamespaceTools` ends its program. The time is so long that the program normally keeps
 * running for the whole run.
 */
const toolsIdleMs = 600_000;
const loopback = "127.0.0.1";

export interface ProxyContainerOptions extends RunInEngine {
  /** Returns an image with Node.js and `ss`, for the sidecar. */
  readonly toolsImage: () => Promise<string>;
  readonly layout: ClusterLayout;
  /** The run's directory, which gets toxiproxy.log. */
  readonly directory: string;
  readonly onLogError: (detail: string) => void;
}

export class ProxyContainer {
  readonly #log: ContainerLog;
  #container: Docker.Container | null = null;
  /** Whether Toxiproxy's own image has Node.js and `ss`, so that no sidecar is needed. */
  #hasTools = false;
  #tools: NamespaceTools | null = null;
  /** Maps each published port of the container to its port on this machine. */
  #ports: ReadonlyMap<number, number> = new Map();

  constructor(private readonly options: ProxyContainerOptions) {
    this.#log = new ContainerLog(join(options.directory, "toxiproxy.log"), options.onLogError);
  }

  /** Creates the container and joins the networks, but does not start it. */
  async create(image: ToxiproxyImage): Promise<void> {
    const { docker, engine, identity, layout } = this.options;
    const { front, nodes } = layout;
    const network = nameOf(identity, "front");
    const published = [apiPort, ...nodes.flatMap((node) => [node.clientPort, node.adminPort])];

    const container = await callEngine("create Toxiproxy's container", (abortSignal) =>
      docker.createContainer({
        name: nameOf(identity, "toxiproxy"),
        Image: image.reference,
        Entrypoint: [...image.entrypoint],
        Cmd: ["--host", front.proxyAddress, "--port", String(apiPort)],
        User: `${containerUser}:${containerUser}`,
        Labels: labelsOf(identity, "toxiproxy"),
        ExposedPorts: Object.fromEntries(published.map((port) => [`${port}/tcp`, {}])),
        HostConfig: {
          ...hostConfig(proxyLimits, engine),
          NetworkMode: network,
          PortBindings: Object.fromEntries(
            published.map((port) => [`${port}/tcp`, [{ HostIp: loopback, HostPort: "" }]]),
          ),
        },
        NetworkingConfig: {
          EndpointsConfig: { [network]: { IPAMConfig: { IPv4Address: front.proxyAddress } } },
        },
        abortSignal,
      }),
    );

    this.#container = container;
    // The official image has neither Node.js nor `ss`.
    this.#hasTools = image.kind !== "official";
    await Promise.all(nodes.map((node) => this.#join(container, node, nodes)));
  }

  /** Connects the container to a node's network, in which the names of all other nodes then lead to Toxiproxy. */
  async #join(container: Docker.Container, node: NodeLayout, nodes: readonly NodeLayout[]): Promise<void> {
    const { docker, identity } = this.options;
    const network = nameOf(identity, node.name);
    const others = nodes.filter((other) => other.name !== node.name).map((other) => other.name);
    await callEngine(`connect Toxiproxy to ${network}`, () =>
      docker.getNetwork(network).connect({
        Container: container.id,
        EndpointConfig: { IPAMConfig: { IPv4Address: node.proxyAddress }, Aliases: others },
      }),
    );
  }

  /** Starts the container, and resolves when its API answers. */
  async start(signal: AbortSignal): Promise<void> {
    const { docker } = this.options;
    const container = this.container();
    await this.#log.follow(docker, container, "Toxiproxy");
    await callEngine("start Toxiproxy", (abortSignal) => container.start({ abortSignal }), startTimeout);
    const { NetworkSettings } = await inspectContainer(container, "Toxiproxy");
    this.#ports = publishedPorts(NetworkSettings.Ports);

    const withTools = this.#hasTools ? container : await this.#startSidecar(container);
    this.#tools = new NamespaceTools(docker, withTools, toolsIdleMs);
    await this.#waitForApi(signal);
  }

  /** Starts a helper that shares Toxiproxy's network namespace, and nothing else. */
  async #startSidecar(container: Docker.Container): Promise<Docker.Container> {
    const image = await this.options.toolsImage();
    const network = `container:${container.id}`;
    return startHelper(this.options, { role: "sampler", image, network, memoryMb: 512 });
  }

  async #waitForApi(signal: AbortSignal): Promise<void> {
    const deadline = performance.now() + apiReadyMs;
    for (;;) {
      signal.throwIfAborted();
      const askVersion = (limited: AbortSignal) => getText(this.published(apiPort), "/version", limited);
      if ((await withLimit(signal, 1_000, askVersion).catch(() => null)) !== null) return;

      const { State } = await inspectContainer(this.container(), "Toxiproxy");
      if (!State.Running || performance.now() > deadline) {
        const problem = State.Running ? `did not answer within ${apiReadyMs} ms` : `ended with code ${State.ExitCode}`;
        const hint = "the proxy's log is toxiproxy.log in the run's folder";
        throw new ClusterError(`Toxiproxy ${problem}`, hint, await this.logTail());
      }
      await new Promise((resolve) => setTimeout(resolve, apiPollMs));
    }
  }

  /** The URL at which this machine reaches Toxiproxy's API. */
  get api(): string {
    const { host, port } = this.published(apiPort);
    return `http://${host}:${port}`;
  }

  /** Where a port of Toxiproxy is reached from the host. */
  published(port: number): Address {
    const hostPort = this.#ports.get(port);
    if (hostPort === undefined) throw new ClusterError(`port ${port} of Toxiproxy is not published`);
    return { host: loopback, port: hostPort };
  }

  tools(): NamespaceTools {
    return requireBooted(this.#tools, "Toxiproxy");
  }

  container(): Docker.Container {
    return requireBooted(this.#container, "Toxiproxy");
  }

  logTail(): Promise<readonly string[]> {
    return this.#log.tail();
  }

  close(): void {
    this.#tools?.close();
    this.#log.close();
  }
}

/** Maps container ports to host ports. Throws if a port is reachable beyond loopback. */
export function publishedPorts(
  ports: Readonly<Record<string, readonly { readonly HostIp: string; readonly HostPort: string }[] | null>>,
): ReadonlyMap<number, number> {
  const result = new Map<number, number>();
  for (const [name, bindings] of Object.entries(ports)) {
    for (const { HostIp, HostPort } of bindings ?? []) {
      if (HostIp !== loopback)
        throw new ClusterError(
          `Docker published ${name} on ${HostIp}, where other machines may reach it; Minos allows only ${loopback}`,
        );
      result.set(Number.parseInt(name, 10), Number(HostPort));
    }
  }
  return result;
}
