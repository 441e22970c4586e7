// Keeps the messages, log lines and faults of a run in memory, and writes them as the run's trace. The report draws its
// diagram of messages from that trace. A run may have millions of messages, so the journal keeps only the first ones,
// and counts the rest.
import type { SendFate, TracedCommand, TraceEvent, TraceHeader } from "../../../cluster/index.js";
import { redacted } from "../../../history/index.js";
import { shortened, type Body } from "./protocol.js";

/** The most events to keep for messages between nodes. As many again are kept for the messages of clients. */
const maxEvents = 120_000;
/** The most log lines to keep. The nodes' own logs have the later lines too. */
const maxLogLines = 60_000;

/** An event without its time. The condition makes TypeScript apply `Omit` to each member of the union. */
type Untimed<Event> = Event extends unknown ? Omit<Event, "time_ns"> : never;

/**
 * The text that the report shows of a message is normally its body, serialized again. For a line of this length or more
 * that would be slow, so the text is cut from the line itself.
 */
const maxSerializedLength = 1_000;

/** The beginning of a message's body, as the report shows it. */
function textOf(line: string, body: Body): string {
  if (line.length < maxSerializedLength) return shortened(JSON.stringify(body));
  return shortened(line.slice(line.indexOf('"body"') + '"body":'.length));
}

/**
 * A short text such as `read_ok {"value":3}`. The arrows of a diagram say who answers what, so the ids are left out.
 */
export function briefOf({ type, ...fields }: Body): string {
  const name = typeof type === "string" ? type : "?";
  const rest = JSON.stringify({ ...fields, msg_id: undefined, in_reply_to: undefined });
  return shortened(rest === "{}" ? name : `${name} ${rest}`);
}

/** Lets the router note what becomes of a message that it has sent. */
export interface Sent {
  arrived(): void;
  dropped(fate: SendFate): void;
}

interface Entry {
  atNs: number;
  event: Untimed<TraceEvent>;
}

export class Journal {
  readonly #events: Entry[] = [];
  /** How many more events fit, for messages between nodes and for those of clients. */
  readonly #room = { nodes: maxEvents, clients: maxEvents };
  /** What `noteSend` returns for a message that did not fit. Its arrival is only counted. */
  readonly #unnoted: Sent = {
    arrived: () => {
      this.#leftOut += 1;
    },
    dropped: () => undefined,
  };
  /** The number of events that did not fit. */
  #leftOut = 0;
  #logLines = 0;
  #nowNs: () => number;

  /** If `isKept` is false, the journal notes nothing. That is faster for runs whose report nobody reads. */
  constructor(
    nowNs: () => number,
    readonly isKept = true,
  ) {
    this.#nowNs = nowNs;
  }

  /**
   * Switches to the clock of the history, and moves the earlier events to it. The report finds an
   * operation's messages by their times, and an offset between two clocks is only approximate.
   */
  useClock(nowNs: () => number): void {
    const offsetNs = nowNs() - this.#nowNs();
    for (const entry of this.#events) entry.atNs += offsetNs;
    this.#nowNs = nowNs;
  }

  note(event: Untimed<TraceEvent>): void {
    if (this.isKept) this.#events.push({ atNs: this.#nowNs(), event });
  }

  /** Notes a message between nodes, or between a node and a service. */
  noteSend(id: number, from: string, to: string, line: string, body: Body): Sent {
    if (!this.#takeRoom("nodes")) return this.#unnoted;

    const kind = typeof body["type"] === "string" ? shortened(body["type"]) : "";
    const message = { kind, topic: "agreement", text: textOf(line, body) };
    const send = { what: "send", node: from, id, to, fate: "sent", message } as const;
    const entry: Entry = { atNs: this.#nowNs(), event: send };
    this.#events.push(entry);

    return {
      arrived: () => this.note({ what: "receive", node: to, id, from, message }),
      dropped: (fate) => {
        entry.event = { ...send, fate };
      },
    };
  }

  /**
   * Notes a client's request to `node`, or the reply to it. Neither has a latency, so this notes two events at once:
   * `ask` and `asked`, or `answer` and `answered`. `peer` is the node that took the request or wrote the reply, which
   * may be another node than the one that was asked. `commandOf` is only called if the events fit.
   */
  noteClientMessage(
    kind: "ask" | "answer",
    node: string,
    thread: number,
    commandOf: () => TracedCommand,
    peer: string,
  ): void {
    if (!this.#takeRoom("clients")) return;

    const command = commandOf();
    this.note({ what: kind, node: peer, thread, command });
    this.note({ what: `${kind}ed`, node, thread, command });
  }

  /** Notes a line of a node's standard error. */
  noteLogLine(node: string, line: string): void {
    if (!this.isKept) return;

    this.#logLines += 1;
    if (this.#logLines <= maxLogLines) this.note({ what: "log", node, text: shortened(redacted(line)) });
    else this.#leftOut += 1;
  }

  /** The content of `trace.jsonl`. */
  text(): string {
    const header: TraceHeader = { format: "minos-trace", version: 1, dropped: this.#leftOut, opaque: true };
    const events = this.#events.map(({ atNs, event }) => ({ time_ns: atNs, ...event }));
    return [header, ...events].map((line) => `${JSON.stringify(line)}\n`).join("");
  }

  /** Reserves room for the two events of a message, its sending and its arrival. Returns whether there was any. */
  #takeRoom(kind: "nodes" | "clients"): boolean {
    if (!this.isKept) return false;

    this.#room[kind] -= 2;
    // The arrival of a message between nodes is counted later, by `#unnoted`, and only if the message arrives.
    if (this.#room[kind] < 0) this.#leftOut += kind === "nodes" ? 1 : 2;
    return this.#room[kind] >= 0;
  }
}
