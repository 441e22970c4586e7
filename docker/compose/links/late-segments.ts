// Lets the messages between the services of a compose file arrive late (nemesis/faults/late-messages.ts).
//
// A relay cannot do that. It could not take over the connections that peers have, it would change the address by which
// they know each other, and its traffic would bypass the cuts. So the TCP segments wait in the receiver's kernel, in a
// second queue behind that of its packet filter, and program/late.c decides about them:
//
//   sender --> the receiver's filter (cuts, delays) --> the second queue (holds single connections) --> receiver
//
// Held segments have passed the filter, so no later cut can drop them. The program also keeps all resets from their
// connection, so that the receiver's socket stays open. Only a run with this fault has the second queue.
import type Docker from "dockerode";
import { allOrFirstError } from "../../../common/index.js";
import { allTcpSockets } from "../../../cluster/index.js";
import { filterOver, type Filter } from "../packet-filter/filter.js";
import type { LateCounts, LateQueue } from "../packet-filter/filtered-links.js";
import { runCommandInside, startInteractive } from "../../index.js";
import { lateProgram } from "./filter.js";

interface Ports {
  readonly remotePort: number;
  readonly localPort: number;
}

interface HeldConnection extends Ports {
  readonly bytes: number;
}

const bytesOf = (connections: readonly HeldConnection[]): number =>
  connections.reduce((sum, { bytes }) => sum + bytes, 0);
const numberOf = (address: string): number => Buffer.from(address.split(".").map(Number)).readUInt32BE();

/** The second queue of one receiver. Like the filter, it knows each sender by an index. */
export class LateSegments implements LateQueue {
  readonly #deliveredBytes = new Map<number, number>();

  /** `openConnections` lists the receiver's connections on which it can still get bytes. */
  constructor(
    private readonly program: Filter,
    private readonly openConnections: () => readonly Ports[],
  ) {}

  /** Starts the program in the container of the receiver's filter. `senders` has the addresses of each sender. */
  static async start(
    docker: Docker,
    receiver: string,
    { Id, State }: Docker.ContainerInspectInfo,
    senders: readonly (readonly string[])[],
  ): Promise<LateSegments> {
    const container = docker.getContainer(Id);
    const action = `prepare late messages to ${receiver}`;
    const options = { command: [lateProgram()], action, withErrors: true };
    const { requests, answers } = await startInteractive(docker, container, options);
    const program = filterOver(requests, answers, receiver);

    const peers = senders.flatMap((addresses, index) => addresses.map((address) => [index, numberOf(address)]));
    await allOrFirstError(peers.map((peer) => program.request("peer", ...peer)));

    // The filter's own rules are in the table `mangle`, which a packet passes before this one.
    const rule = `-t filter -A INPUT -p tcp -s ${senders.flat().join(",")} -j NFQUEUE --queue-num 1 --queue-bypass`;
    await runCommandInside(docker, container, ["iptables-nft", "-w", "5", ...rule.split(" ")], action);
    return new LateSegments(program, () => allTcpSockets(State.Pid).filter(({ state }) => state === "established"));
  }

  async collect(sender: number, collectMs: number): Promise<void> {
    await this.program.request("collect", sender, collectMs);
  }

  /** Delivers the held bytes. Those of a connection that the receiver has closed do not count as delivered. */
  async release(sender: number): Promise<void> {
    const { held = [] } = (await this.#read())[sender] ?? {};
    const open = held.length === 0 ? [] : this.openConnections();
    await this.program.request("release", sender);

    const arrived = held.filter(({ remotePort, localPort }) =>
      open.some((socket) => socket.remotePort === remotePort && socket.localPort === localPort),
    );
    this.#deliveredBytes.set(sender, (this.#deliveredBytes.get(sender) ?? 0) + bytesOf(arrived));
  }

  /** Returns the counts of each sender. */
  async count(): Promise<readonly LateCounts[]> {
    return (await this.#read()).map(({ passedBytes, held }, sender) => ({
      late: { heldBytes: bytesOf(held), deliveredBytes: this.#deliveredBytes.get(sender) ?? 0, passedBytes },
      heldConnections: held.length,
    }));
  }

  async #read() {
    return (await this.program.request("count")).map((field) => {
      const [passedBytes, ...held] = field.split("/");
      return { passedBytes: Number(passedBytes), held: held.map(parseConnection) };
    });
  }
}

function parseConnection(text: string): HeldConnection {
  const [remotePort = 0, localPort = 0, bytes = 0] = text.split(",").map(Number);
  return { remotePort, localPort, bytes };
}
