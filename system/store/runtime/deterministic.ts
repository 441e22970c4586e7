// The store as a `DeterministicSystem`, which the simulator runs (docs/simulation.md). A simulated node has the same
// core and the same engine as a real one (`node.ts`). The simulator calls it in turns (extensions/simulation/cluster/node.ts).
// Only the engine's ports differ from a real node's: instead of writing to sockets and files, they collect the output
// of a turn, which the simulator then carries out.
import type {
  Decision,
  DeterministicNode,
  DeterministicNodeOptions,
  DeterministicSystem,
  MessageClaim,
  NodeInput,
  NodeInspection,
  NodeName,
  NodeOutput,
  NodeStatus,
  TracedState,
} from "../../../cluster/index.js";
import { ClientCore } from "../client/client-core.js";
import { createCore } from "../core/index.js";
import { epochOf } from "../core/ballot.js";
import { nodeId, type Ballot, type ClientRequest, type ClientResponse, type Core } from "../core/interface.js";
import { ConnectionGate, connectionNumbers } from "../core/link.js";
import type { PeerMessage } from "../core/messages.js";
import { realStorage, recoverTorn, type Batch, type Disk } from "./deterministic-disk.js";
import { Engine } from "./engine.js";
import { frameHeaderBytes } from "./frame.js";
import { applyOperations, emptyLog, lengthOf } from "./replay.js";
import { decisionsOf, statusOf } from "./status.js";
import { ballotText, describer } from "./describe.js";
import { parseSettings } from "./settings.js";
import { electionTimeoutMs, tickMs, timing } from "./timing.js";
import { MessageDecoder, MessageEncoder } from "./wire.js";

class SimulableNode implements DeterministicNode {
  readonly #options: DeterministicNodeOptions;
  readonly #engine: Engine;
  /** The id of the node's disk. */
  readonly identity: string;
  /** The simulated time of day in the current turn. */
  #wallMs = 0;
  /** The engine's work for the end of this turn. A real node would run it with `setImmediate`. */
  #turnEnd: (() => void) | null = null;
  /** Whether a batch is being written, and its fsync has not returned. */
  #busy = false;
  /** What the engine has put out in the current turn. */
  #output: {
    sends: NodeOutput["sends"][number][];
    write: NodeOutput["write"];
    answers: NodeOutput["answers"][number][];
  };

  constructor(options: DeterministicNodeOptions, disk: Disk) {
    this.#options = options;
    this.#output = { sends: [], write: null, answers: [] };
    const { replication, clusterId, identity, incarnation } = options;
    const nodes = options.nodes.map((_, index) => nodeId(index + 1));
    const node = nodeId(options.node);
    this.identity = identity;
    const settings = parseSettings(options.settings);
    const core = createCore({ node, nodes, replication, clusterId, identity, incarnation, timing, ...settings });

    this.#engine = new Engine(core, {
      send: (to, messages) => this.#output.sends.push({ to, messages }),
      answer: (answers) => this.#output.answers.push(...answers),
      logBusy: () => this.#busy,
      commit: (number, batch: Batch) => {
        this.#busy = true;
        this.#output.write = { number, batch };
      },
      wallMs: settings.reads.mode === "lease" ? () => this.#wallMs : undefined,
      atEndOfTurn: (work) => {
        this.#turnEnd = work;
      },
    });

    const { table, promised, accepted, snapshot, log, decided } = disk;
    this.#engine.push({ type: "restored", state: { table, promised, accepted, snapshot, log: [...log], decided } });
  }

  turn(inputs: readonly NodeInput[], wallMs = 0): NodeOutput {
    this.#wallMs = wallMs;
    for (const input of inputs) this.#take(input);

    // So far, the engine has only queued the inputs. Its work for the end of the turn handles them, and fills
    // `#output`.
    this.#output = { sends: [], write: null, answers: [] };
    const end = this.#turnEnd;
    this.#turnEnd = null;
    end?.();
    return this.#output;
  }

  /** Queues one input of the simulator as an event in the engine. */
  #take(input: NodeInput): void {
    const engine = this.#engine;
    switch (input.type) {
      case "messages":
        engine.messages(nodeId(input.from), input.messages as readonly PeerMessage[]);
        return;
      case "request":
        engine.request(input.connection, input.request as ClientRequest);
        return;
      case "tick":
        engine.push(input);
        return;
      case "persisted":
        this.#busy = false;
        engine.persisted(input.write);
        return;
      case "link": {
        const { peer, up, ...rest } = input;
        engine.push({ ...rest, type: up ? "link-up" : "link-down", peer: nodeId(peer) });
      }
    }
  }

  status(): NodeStatus {
    const { node, nodes, incarnation } = this.#options;
    return statusOf(this.#engine, nodeId(node), incarnation, (id) => nodes[id - 1] ?? ("none" as NodeName));
  }

  decisions(from: number): readonly Decision[] {
    return decisionsOf(this.#engine.core, from);
  }

  inspect(): NodeInspection | null {
    return inspectCore(this.#engine.core);
  }

  traceState(): TracedState | null {
    const { group, epoch, role, phase, ballot, logLength, decided, leader } = this.#engine.core.status();
    if (group === null) return null;
    const name = leader === null ? null : (this.#options.nodes[leader - 1] ?? null);
    const state = { group, role, phase, promised: ballotText(ballot), length: logLength, decided, leader: name };
    return epoch === 0 ? state : { ...state, epoch };
  }
}

/** The state that the simulator's invariants check, or null while the node has no partition table. */
export function inspectCore(core: Core): NodeInspection | null {
  const { group, epoch, members, role, phase, ballot, decided, snapshotIndex, logHash, stateHash } = core.status();
  if (group === null) return null;
  return {
    group,
    epoch,
    members,
    ballot: numbersOf(ballot),
    leads: role === "leader" && phase === "accept",
    decided,
    snapshotIndex,
    logHash,
    stateHash,
  };
}

/** A ballot as the invariants compare it: a list of numbers, the most significant first. */
const numbersOf = ({ number, priority, node }: Ballot): readonly number[] => [number, priority, node];

/** What a message asserts about its sender's disk, or null if nothing. A Prepare implies the leader's own promise. */
function claimOf(message: PeerMessage): MessageClaim | null {
  switch (message.type) {
    case "Promise":
    case "Prepare":
      return {
        type: "promised",
        epoch: epochOf(message.ballot),
        ballot: numbersOf(message.ballot),
        length: 0,
        log: { accepted: numbersOf(message.accepted), length: message.length },
      };
    case "Accepted":
      return {
        type: "accepted",
        epoch: epochOf(message.ballot),
        ballot: numbersOf(message.ballot),
        length: message.length,
      };
    default:
      return null;
  }
}

/** What the entry `simulation.js` of a build exports. */
export const deterministicSystem: DeterministicSystem = {
  tickMs,
  electionTimeoutMs,
  emptyDisk: emptyLog,
  applyBatch: (disk, batch) => applyOperations(disk as Disk, batch as Batch),
  recoverTorn: (disk, batch, share) => recoverTorn(disk as Disk, batch as Batch, share),
  storage: realStorage,
  links: { numbering: connectionNumbers, gate: () => new ConnectionGate() },
  survivesLostDisks: true,
  createNode: (options, disk) => new SimulableNode(options, disk as Disk),
  createClient: () => {
    const core = new ClientCore();
    return {
      handle: (event, nowMs) =>
        core.handle(
          event.type === "response" ? { type: "response", response: event.response as ClientResponse } : event,
          nowMs,
        ),
    };
  },
  repeatableRequest: (request) => {
    const { type, id } = request as ClientRequest;
    return type === "operation" ? String(id) : null;
  },
  repeatedAnswer: (response) => {
    const { type, id } = response as ClientResponse;
    return type === "result" || type === "refused" ? String(id) : null;
  },
  inspectDisk: (disk) => {
    const { promised, accepted } = disk as Disk;
    return { promised: numbersOf(promised), accepted: numbersOf(accepted), length: lengthOf(disk as Disk) };
  },
  claimOf: (message) => claimOf(message as PeerMessage),
  messageNames: ["Prepare", "Promise", "AcceptSync", "PrepareReq", "NotAccepted", "Accept", "Accepted", "Decide"],
  changeMessageNames: ["Accept", "Accepted", "Decide", "Prepare", "SnapshotOffer", "SnapshotPart"],
  sparesSetting: "spares",
  nameOf: (message) => (message as PeerMessage).type,
  // An encoder leaves out the field names that it has sent before. So each call uses a new one, and its text can be
  // decoded without the earlier texts.
  encode: (messages) =>
    new MessageEncoder()
      .encode(messages as readonly PeerMessage[])
      .subarray(frameHeaderBytes)
      .toString("base64"),
  decode: (text) => new MessageDecoder().decode(Buffer.from(text, "base64")),
  describe: describer,
};
