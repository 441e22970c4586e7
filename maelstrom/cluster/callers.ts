// The clients `c0`, `c1`, …: each sends one request at a time, and judges the form of its reply.
import type { ClientAnswer, ClientHooks, NodeName } from "../../cluster/index.js";
import { noReply, type JsonValue } from "../../history/index.js";
import type { Call } from "./calls.js";
import type { Clock } from "./clock.js";
import { briefOf, type Journal } from "./journal.js";
import {
  errorCodes,
  errorNameOf,
  exactBody,
  floatIn,
  isDefinite,
  shortened,
  surplusIn,
  type Body,
  type Message,
  type ProtocolMistake,
} from "./protocol.js";

export interface Asking {
  readonly node: NodeName;
  readonly call: Call;
  readonly timeoutMs: number;
  /** The operation of the load; null for `init` and `topology`, which a node must answer. */
  readonly operation: { readonly thread: number; readonly key: JsonValue; readonly hooks: ClientHooks } | null;
}

export interface CallerOptions {
  readonly clock: Clock;
  readonly journal: Journal;
  /** Hands a message to a node, and returns its line. */
  deliver(message: Message): string;
  /** What the node has written since the end of its last line. */
  unfinishedLineOf(node: NodeName): string;
  /** How long ago the node wrote its last line. */
  silentMsOf(node: NodeName): number;
  complain(mistake: ProtocolMistake): void;
}

interface Open extends Asking {
  readonly id: number;
  readonly line: string;
  cancelTimeOut(): void;
  /** A message for this client that names no request of it. */
  stray: string | null;
  done(answer: ClientAnswer): void;
}

const silenceHint = (isSetup: boolean): string =>
  isSetup
    ? " Does it read one line at a time, and flush standard output after each line?"
    : " It has stopped writing. Does it forget to reply or to flush, or wait for a reply inside its read loop?";

/** Names what Maelstrom refuses in a reply whose type and value are right. It checks only the type of `init_ok`. */
function flawOf({ request, expects, takesFloats }: Call, body: Body, exact: Body): string | undefined {
  const allowed = ["type", "in_reply_to", ...(expects === null ? [] : [expects.field])];
  const float = floatIn(takesFloats === true || request.type === "init" ? exact["in_reply_to"] : exact);
  if (float !== undefined) return `It must write ${float} as an integer.`;
  return request.type === "init" ? undefined : surplusIn(body, allowed, "msg_id");
}

export class Caller {
  #lastId = 0;
  #open: Open | null = null;

  constructor(
    readonly name: string,
    private readonly options: CallerOptions,
  ) {}

  ask(asking: Asking): Promise<ClientAnswer> {
    const { node, call, timeoutMs, operation } = asking;
    const id = (this.#lastId += 1);
    // In Node.js 20, a spread with a further field is much slower.
    const body = Object.assign({}, call.request, { msg_id: id });
    operation?.hooks.called();
    const line = this.options.deliver({ src: this.name, dest: node, body });
    return new Promise((done) => {
      const cancelTimeOut = this.#timeOut(id, timeoutMs);
      this.#open = { node, call, timeoutMs, operation, id, line, cancelTimeOut, stray: null, done };
      this.#note("ask", this.#open, () => briefOf(body));
    });
  }

  /** Takes a message that the node `from` wrote for this client. Any node may answer. */
  receive(from: NodeName, line: string, message: Message): void {
    const open = this.#open;
    if (open === null) return;
    const { body } = message;
    // Maelstrom's Go library leaves the code of a time-out out: findings/maelstrom-go-timeout.sh.
    const { type, code = errorCodes.timeout, text, in_reply_to: id } = body;
    const isEarlier = typeof id === "number" && id >= 1 && id < open.id;
    if (id !== open.id) {
      const isMeantAsReply = type === `${open.call.request.type}_ok` || type === "error";
      if (isMeantAsReply && (!isEarlier || open.stray === null)) open.stray = line;
      // Nothing else can be meant, and a learner should not wait for the time-out.
      if (open.operation === null && !isEarlier && isMeantAsReply) this.#giveUp(open.id);
      return;
    }
    open.operation?.hooks.returned();
    this.#note("answer", open, () => briefOf(body), from);
    if (type === "error" && typeof code === "number" && open.operation !== null) {
      const output = open.call.answers?.[code];
      const error = `error ${code} (${errorNameOf(code) ?? "own code"})${typeof text === "string" ? `: ${shortened(text)}` : ""}`;
      return this.#end(
        output === undefined ? { outcome: isDefinite(code) ? "fail" : "info", error } : { outcome: "ok", output },
      );
    }
    const isOk = type === `${open.call.request.type}_ok`;
    const exact = exactBody(line, message);
    const output = isOk ? open.call.output(body, exact) : undefined;
    const flaw = output === undefined ? undefined : flawOf(open.call, body, exact);
    if (output !== undefined && flaw === undefined) return this.#end({ outcome: "ok", output });
    const why = type === "error" && open.operation !== null ? 'An error needs a number as its "code".' : flaw;
    const lacks = why === undefined ? "" : ` ${why}`;
    this.#complain(open, from, "wrong-reply", `answered ${shortened(open.line)} with ${shortened(line)}.${lacks}`);
    this.#end({ outcome: "info", error: "a malformed reply" });
  }

  /** Takes a message that a node wrote to itself under this client's name. */
  overhear(from: NodeName, line: string, { body }: Message): void {
    const open = this.#open;
    // A node may put off a request of the load in this way.
    if (open?.node !== from || (open.operation !== null && body["type"] !== `${open.call.request.type}_ok`)) return;
    const what = `wrote ${shortened(line)} to itself. A reply swaps the "src" and the "dest" of its request.`;
    this.#complain(open, from, "wrong-reply", what);
    this.#end({ outcome: "info", error: "a malformed reply" });
  }

  /** Ends the open request with an indeterminate outcome. */
  hangUp(): void {
    this.#end({ outcome: "info", error: "the client was closed" });
  }

  /** The open request cannot time out while its node is paused. Afterwards it gets its whole time again. */
  setPaused(isPaused: boolean): void {
    const open = this.#open;
    open?.cancelTimeOut();
    if (open !== null && !isPaused) open.cancelTimeOut = this.#timeOut(open.id, open.timeoutMs);
  }

  #timeOut(id: number, afterMs: number): () => void {
    const { clock } = this.options;
    return clock.after(afterMs, () => clock.afterOutput(() => this.#giveUp(id)));
  }

  #giveUp(id: number): void {
    const open = this.#open;
    if (open?.id !== id) return;
    const { node, stray, timeoutMs, operation } = open;
    const request = shortened(open.line);
    const unfinished = this.options.unfinishedLineOf(node);
    const strayId = stray === null ? null : (JSON.parse(stray) as Message).body["in_reply_to"];
    // The repetition of an earlier reply is allowed, so it proves nothing.
    const isRepeat = typeof strayId === "number" && strayId >= 1 && strayId < id;
    if (stray !== null && !isRepeat) {
      const wrong = strayId === undefined ? 'has no "in_reply_to"' : 'has a wrong "in_reply_to"';
      this.#complain(open, node, "wrong-id", `answered ${request} with ${shortened(stray)}, which ${wrong}.`);
    } else {
      const hints = [
        stray === null ? "" : ` Its reply ${shortened(stray)} names an earlier request.`,
        unfinished === "" ? "" : ` It wrote ${shortened(unfinished)}, but no line break after it.`,
        unfinished === "" && this.options.silentMsOf(node) > timeoutMs / 2 ? silenceHint(operation === null) : "",
      ];
      const what = `did not answer ${request} within ${timeoutMs / 1000} s.${hints.join("")}`;
      this.#complain(open, node, operation === null ? "no-setup" : "no-reply", what);
    }
    this.#end({ outcome: "info", error: noReply });
  }

  #complain({ call, id, operation }: Open, node: NodeName, mistake: ProtocolMistake["mistake"], what: string): void {
    const value = call.expects === null ? "" : `,"${call.expects.field}":${call.expects.shown}`;
    const fields = `"type":"${call.request.type}_ok","in_reply_to":${id}${value}`;
    const expected = `{"src":"${node}","dest":"${this.name}","body":{${fields}}}`;
    const message = `${node} ${what} Expected: ${expected}`;
    this.options.complain({ node, mistake, message, thread: operation?.thread ?? null, request: call.request.type });
  }

  #note(way: "ask" | "answer", { node, id, operation }: Open, text: () => string, by = node): void {
    if (operation === null || !this.options.journal.isKept) return;
    const name = `${this.name} ${id}`;
    const commandOf = () => ({ id: name, request: name, key: operation.key, text: text() });
    this.options.journal.ofClient(way, node, operation.thread, commandOf, by);
  }

  #end(answer: ClientAnswer): void {
    const open = this.#open;
    this.#open = null;
    open?.cancelTimeOut();
    open?.done(answer);
  }
}
