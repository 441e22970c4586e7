// Keeps track of network state that a node should have lost, and that Minos could not reset.
//
// A restarted container has a new network namespace, and a machine that has lost its power has no sockets. Minos
// resets that state (docs/faults.md#what-a-restart-resets), but a kernel may refuse. A correct program can then
// trip over a "leftover", for example if it does not set SO_REUSEADDR:
//
//   power cut ── a socket at port 7001 stays in TIME_WAIT ── start ── bind: Address already in use ── exit
//
// Such an exit is unknown, and not a crash. A socket stops being an excuse once the node listens on its port again.
import { operatingSystem } from "./os/index.js";

export interface NetworkLeftover {
  /** A noun phrase, such as "a TCP socket in TIME_WAIT at port 7001". */
  readonly description: string;
  /** The local port, if the leftover is a socket. */
  readonly port?: number;
}

/** What a reset has left. `any-socket` means that Minos could neither remove the node's sockets nor list them. */
export type ResetResult = readonly NetworkLeftover[] | "any-socket";

/** A message names at most this many leftovers. */
const maxNamed = 3;

/** Parses a leftover as the scripts print it: a socket as `7001:TIME_WAIT`, and anything else by its name. */
export function parseLeftover(field: string): NetworkLeftover {
  const [port, state] = field.split(":");
  if (state === undefined) return { description: `a changed ${field.replaceAll("-", " ")}` };
  return { description: `a TCP socket in ${state} at port ${port}`, port: Number(port) };
}

/** The leftovers of one node. */
export class NetworkLeftovers {
  /** The ports on which the node has listened in any of its lives. */
  readonly #serverPorts = new Set<number>();
  #leftovers: readonly NetworkLeftover[] = [];

  constructor(private readonly ephemeralPorts = () => operatingSystem.ephemeralPorts()) {}

  /** Call this after a reset, when the exit before it has been judged. */
  afterReset(result: ResetResult): void {
    if (result === "any-socket") {
      this.#leftovers = [...this.#serverPorts].map((port) => ({
        description: `its TCP sockets at port ${port}`,
        port,
      }));
      return;
    }

    // The port of an outgoing connection is drawn by the kernel, which avoids those that are taken.
    const { from, to } = this.ephemeralPorts();
    const isOutgoing = (port: number): boolean => port >= from && port <= to && !this.#serverPorts.has(port);
    this.#leftovers = result.filter(({ port }) => port === undefined || !isOutgoing(port));
  }

  /** Call this with the ports on which the node listens now. */
  seeListening(ports: readonly number[]): void {
    for (const port of ports) this.#serverPorts.add(port);
    this.#leftovers = this.#leftovers.filter(({ port }) => port === undefined || !ports.includes(port));
  }

  /** A clause that names what may still trip the node, or undefined if nothing does. */
  get excuse(): string | undefined {
    if (this.#leftovers.length === 0) return undefined;
    const named = this.#leftovers.slice(0, maxNamed).map(({ description }) => description);
    const others = this.#leftovers.length > maxNamed ? ", and more" : "";
    return `Minos could not reset network state that a real restart would have removed: ${named.join(", ")}${others}`;
  }
}
