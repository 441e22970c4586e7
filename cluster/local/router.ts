// Listens at the addresses that all nodes share, and connects each caller to its own link's proxy.
// The built-in proxy server carries the bytes. On the runner, its lag would delay heartbeats and cause elections.
import type { Address, NodeName } from "../index.js";
import { Relay, type Ends, type RouterLine } from "../toxiproxy/index.js";
import type { Caller } from "./callers.js";

export interface SharedAddress {
  readonly node: NodeName;
  readonly address: Address;
  /** The proxy of the caller's link. For the node itself, the address at which it listens. */
  readonly routeFrom: (caller: NodeName) => Address;
}

export interface RouterOptions {
  readonly identify: (accepted: Ends) => Promise<Caller>;
  /** Whether no fault acts on any link from or to the node. */
  readonly isUntouched: (node: NodeName) => boolean;
  readonly onError: (error: unknown) => void;
}

type Route = (caller: Caller) => Address;

export class Router {
  readonly #guards = new Relay();

  constructor(private readonly options: RouterOptions) {}

  /** Rejects if an address is taken. The addresses close with the server at the end of `line`. */
  async open(all: readonly SharedAddress[], line: RouterLine): Promise<void> {
    const { identify, onError } = this.options;
    const routes = await Promise.all(all.map((shared) => this.#routeTo(shared)));
    const answer = async (id: number, route: Route | undefined, ends: Ends): Promise<void> => {
      if (route !== undefined) line.send({ type: "route", id, target: route(await identify(ends)) });
    };
    await new Promise<void>((resolve, reject) => {
      line.onMessage((message) => {
        if (message?.type === "caller") answer(message.id, routes[message.index], message.ends).catch(onError);
        else if (message?.problem === null) resolve();
        else reject(new Error(message?.problem ?? "the router was closed"));
      });
      line.send({ type: "listen", addresses: all.map(({ address }) => address) });
    });
  }

  close(): void {
    this.#guards.close();
  }

  async #routeTo({ node, address, routeFrom }: SharedAddress): Promise<Route> {
    // An unknown caller may be any node, such as one that wrote and hung up at once. Its bytes pass
    // only while those of every node would, and only the runner knows that.
    const mayPass = (): boolean => this.options.isUntouched(node);
    const guard = await this.#guards.open({ ...address, port: 0 }, async () => routeFrom(node), mayPass);
    return (caller) => (caller.kind === "unknown" ? guard : routeFrom(caller.kind === "node" ? caller.node : node));
  }
}
