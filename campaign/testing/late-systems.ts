// Two simulated systems that claim to be ready at once after a fault. The correct one refuses
// requests for some seconds. In the broken one, an old leader keeps serving and then forgets its
// writes.
import type {
  DeterministicClient,
  DeterministicClientEffect,
  DeterministicClientEvent,
  DeterministicNode,
  DeterministicNodeOptions,
  JsonValue,
  NodeInput,
  NodeOutput,
  System,
} from "../../cluster/index.js";
import { simulatedSystem } from "../../extensions/simulation/cluster/index.js";

type Values = Readonly<Record<string, JsonValue>>;
interface Request {
  readonly id: number;
  readonly function: string;
  readonly key: string;
  readonly input: JsonValue;
}
interface Response {
  readonly id: number;
  readonly output?: JsonValue;
  readonly refused?: string;
}
type Message =
  | { readonly type: "lead"; readonly term: number; readonly leader: number; readonly values: Values }
  | { readonly type: "ask"; readonly connection: number; readonly request: Request }
  | { readonly type: "reply"; readonly connection: number; readonly response: Response };

const tickMs = 50;
const electionTicks = 10;

export interface Lateness {
  /** How long a node refuses requests after its start. */
  readonly refusesMs?: number;
  /** Which requests it refuses in that time. Default: all. */
  readonly refuses?: (request: Pick<Request, "function" | "key">) => boolean;
  /** Followers refuse requests, and the description says so. */
  readonly onlyLeaderServes?: true;
  /** How long a deposed leader keeps leading; null: leaders never change. */
  readonly stepsDownAfterMs: number | null;
}

/** The leader answers from its state and replicates it each tick. Followers forward requests. */
class LateNode implements DeterministicNode {
  readonly #options: DeterministicNodeOptions;
  readonly #late: Lateness;
  #values: Values;
  #term = 1;
  #leader = 1;
  #ticks = 0;
  #heardAt = 0;
  /** When a leader first heard of a newer one. */
  #deposedAt: number | null = null;
  #writes = 0;
  #waiting: { readonly write: number; readonly send: (output: MutableOutput) => void }[] = [];
  #changed = false;
  #writing = false;

  constructor(options: DeterministicNodeOptions, values: Values, late: Lateness) {
    this.#options = options;
    this.#values = values;
    this.#late = late;
  }

  turn(inputs: readonly NodeInput[]): NodeOutput {
    const output: MutableOutput = { sends: [], write: null, answers: [] };
    for (const input of inputs) {
      if (input.type === "tick") this.#tick(output);
      else if (input.type === "messages")
        for (const message of input.messages as readonly Message[]) this.#hear(input.from, message, output);
      else if (input.type === "request") this.#ask(input.connection, input.request as Request, output);
      else if (input.type === "persisted") {
        this.#writing = false;
        for (const { write, send } of this.#waiting.splice(0))
          if (write <= input.write) send(output);
          else this.#waiting.push({ write, send });
      }
    }
    if (this.#changed && !this.#writing) {
      this.#changed = false;
      this.#writing = true;
      this.#writes += 1;
      output.write = { number: this.#writes, batch: this.#values };
    }
    return output;
  }

  #tick(output: MutableOutput): void {
    const { node, nodes } = this.#options;
    this.#ticks += 1;
    const { stepsDownAfterMs } = this.#late;
    if (this.#leader === node) {
      const lead: Message = { type: "lead", term: this.#term, leader: node, values: this.#values };
      for (let to = 1; to <= nodes.length; to += 1) if (to !== node) output.sends.push({ to, messages: [lead] });
    } else if (stepsDownAfterMs !== null && node === 2 && this.#ticks - this.#heardAt > electionTicks) {
      this.#term = this.#term + 1;
      this.#leader = node;
    }
  }

  #hear(from: number, message: Message, output: MutableOutput): void {
    if (message.type === "ask") {
      const { connection, request } = message;
      this.#serve(request, output, (response, out) =>
        out.sends.push({ to: from, messages: [{ type: "reply", connection, response }] }),
      );
    } else if (message.type === "reply") output.answers.push(message);
    else if (message.term >= this.#term) {
      this.#heardAt = this.#ticks;
      if (this.#leader === this.#options.node) {
        this.#deposedAt ??= this.#ticks;
        if ((this.#ticks - this.#deposedAt) * tickMs < (this.#late.stepsDownAfterMs ?? 0)) return;
      }
      this.#term = message.term;
      this.#leader = message.leader;
      this.#values = message.values;
    }
  }

  #ask(connection: number, request: Request, output: MutableOutput): void {
    const follows = this.#leader !== this.#options.node;
    if (follows && this.#late.onlyLeaderServes)
      output.answers.push({ connection, response: { id: request.id, refused: "not the leader" } });
    else if (follows) output.sends.push({ to: this.#leader, messages: [{ type: "ask", connection, request }] });
    else this.#serve(request, output, (response, out) => out.answers.push({ connection, response }));
  }

  #serve(
    { id, function: name, key, input }: Request,
    output: MutableOutput,
    answer: (response: Response, output: MutableOutput) => void,
  ): void {
    const observed = this.#values[key] ?? null;
    const { incarnation } = this.#options;
    const { refusesMs = 0, refuses = () => true } = this.#late;
    if (incarnation > 1 && this.#ticks * tickMs < refusesMs && refuses({ function: name, key }))
      return answer({ id, refused: "not yet" }, output);
    const { expected, new: replacement = null } = (name === "cas" ? input : {}) as Readonly<Record<string, JsonValue>>;
    if (name === "cas" && observed !== expected)
      return answer({ id, output: { status: observed === null ? "not-found" : "mismatch", observed } }, output);
    if (name !== "get") {
      this.#values = { ...this.#values, [key]: name === "put" ? input : replacement };
      this.#changed = true;
    }
    const response: Response = {
      id,
      output: name === "get" ? observed : name === "put" ? null : { status: "ok", observed },
    };
    // What others may see is on the disk before it is answered.
    if (this.#changed || this.#writing)
      this.#waiting.push({ write: this.#writes + 1, send: (out) => answer(response, out) });
    else answer(response, output);
  }

  status() {
    const { node, nodes, incarnation } = this.#options;
    const leader = nodes[this.#leader - 1] ?? null;
    const name = nodes[node - 1];
    if (name === undefined) throw new Error(`there is no node ${node}`);
    return { node: name, ready: true, incarnation, groups: [{ group: 0, members: nodes, leader }] };
  }

  decisions = () => [];
  inspect = () => null;
}

interface MutableOutput extends NodeOutput {
  readonly sends: { readonly to: number; readonly messages: readonly Message[] }[];
  write: NodeOutput["write"];
  readonly answers: { readonly connection: number; readonly response: Response }[];
}

/** A sequential client. Unsent and refused requests fail; other errors are unknown. */
class LateClient implements DeterministicClient {
  #id = 0;
  #asked: Request | null = null;
  #isConnected = false;
  #isSent = false;

  handle(event: DeterministicClientEvent, nowMs: number): readonly DeterministicClientEffect[] {
    if (event.type === "invoke") {
      this.#id += 1;
      const { function: name, key, input } = event.invocation;
      this.#asked = { id: this.#id, function: name, key: String(key), input };
      this.#isSent = false;
      const wake = { type: "wake", atMs: nowMs + event.timeoutMs } as const;
      return [wake, ...(this.#isConnected ? this.#send() : [{ type: "connect" } as const])];
    }
    if (event.type === "connected" || event.type === "disconnected") this.#isConnected = event.type === "connected";
    if (this.#asked === null) return [];
    if (event.type === "connected") return this.#send();
    if (event.type !== "response") return this.#complete(this.#isSent ? "info" : "fail", null, event.type);
    const { id, output = null, refused = null } = event.response as Response;
    if (id !== this.#asked.id) return [];
    return this.#complete(refused === null ? "ok" : "fail", output, refused);
  }

  #send(): readonly DeterministicClientEffect[] {
    this.#isSent = true;
    return [{ type: "send", request: this.#asked, call: true }];
  }

  #complete(
    outcome: "ok" | "fail" | "info",
    output: JsonValue,
    error: string | null,
  ): readonly DeterministicClientEffect[] {
    this.#asked = null;
    return [{ type: "complete", reply: { outcome, output, error, attempts: 1, systemIndex: null } }];
  }
}

export function lateSystem(late: Lateness, loadAfterReturnMs: number): System {
  const system = simulatedSystem({
    recoveryBoundMs: 10_000,
    name: "late",
    initialValue: null,
    functions: ["get", "put", "cas"],
    loadAfterReturnMs,
    deterministic: {
      tickMs,
      electionTimeoutMs: electionTicks * tickMs,
      emptyDisk: () => ({}),
      applyBatch: (disk, batch) => void Object.assign(disk as object, batch),
      recoverTorn: () => undefined,
      createNode: (options, disk) => new LateNode(options, { ...(disk as Values) }, late),
      createClient: () => new LateClient(),
    },
  });
  return { ...system, onlyLeaderServes: late.onlyLeaderServes ?? false };
}
