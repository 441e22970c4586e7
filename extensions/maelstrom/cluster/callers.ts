// The clients of a program, which Maelstrom's protocol names `c0`, `c1`, and so on. A `Caller` sends one request at a
// time to a node, and turns the reply into the outcome of an operation.
//
// A caller also judges the form of the reply. Most programs come from learners, so for a malformed or missing reply it
// reports what the node wrote, what was expected, and if possible the likely cause.
import type { ClientAnswer, ClientHooks, NodeName } from "../../../cluster/index.js";
import { noReply, type JsonValue } from "../../../history/index.js";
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
  describeRefusedField,
  type Body,
  type Message,
  type ProtocolMistake,
} from "./protocol.js";

/** A request that a caller is to send. */
export interface CallerRequest {
  readonly node: NodeName;
  readonly call: Call;
  readonly timeoutMs: number;
  /**
   * The operation of the load that this request carries out. Null for `init` and `topology`, which are the "setup" of a
   * node and belong to no operation.
   */
  readonly operation: { readonly thread: number; readonly key: JsonValue; readonly hooks: ClientHooks } | null;
}

/** What a caller needs of the router. */
export interface CallerOptions {
  readonly clock: Clock;
  readonly journal: Journal;
  /** Hands a message to a node, and returns its line. */
  deliver(message: Message): string;
  /** What the node has written since the end of its last line. */
  unfinishedLineOf(node: NodeName): string;
  /** How long ago the node wrote its last line. */
  silentMsOf(node: NodeName): number;
  reportMistake(mistake: ProtocolMistake): void;
}

/** A request that waits for its reply. */
interface OpenRequest extends CallerRequest {
  /** The `msg_id` of the request. */
  readonly id: number;
  /** The request as it was written to the node. */
  readonly line: string;
  cancelTimeOut(): void;
  /** The line of a reply that arrived for this client with a wrong or missing `in_reply_to`, if any did. */
  stray: string | null;
  resolve(answer: ClientAnswer): void;
}

const silenceHint = (isSetup: boolean): string =>
  isSetup
    ? " Does it read one line at a time, and flush standard output after each line?"
    : " It has stopped writing. Does it forget to reply or to flush, or wait for a reply inside its read loop?";

/**
 * Says what Maelstrom would refuse in a reply whose type and value are right: an integer that is written as a float, or
 * an extra field. Maelstrom allows any fields in `init_ok`. `exact` is the body with its numbers as they were written.
 */
function flawOf({ request, expects, takesFloats }: Call, body: Body, exact: Body): string | undefined {
  const isInit = request.type === "init";
  const mustBeIntegers = takesFloats === true || isInit ? exact["in_reply_to"] : exact;
  const float = floatIn(mustBeIntegers);
  if (float !== undefined) return `It must write ${float} as an integer.`;
  if (isInit) return undefined;

  const allowed = ["type", "in_reply_to", ...(expects === null ? [] : [expects.field])];
  return describeRefusedField(body, allowed, "msg_id");
}

const replyTypeOf = (call: Call): string => `${call.request.type}_ok`;

/** Whether an `in_reply_to` names one of the client's requests before that with the id `currentId`. */
const isEarlierId = (id: JsonValue | undefined, currentId: number): boolean =>
  typeof id === "number" && id >= 1 && id < currentId;

/**
 * The outcome that an error reply gives. Some codes give the outcome `ok`. For example, "the key does not exist" is a
 * successful read of null.
 */
function answerOfError(call: Call, code: number, text: JsonValue | undefined): ClientAnswer {
  const output = call.answers?.[code];
  if (output !== undefined) return { outcome: "ok", output };

  const detail = typeof text === "string" ? `: ${shortened(text)}` : "";
  const error = `error ${code} (${errorNameOf(code) ?? "own code"})${detail}`;
  return { outcome: isDefinite(code) ? "fail" : "info", error };
}

export class Caller {
  #lastId = 0;
  #open: OpenRequest | null = null;

  constructor(
    readonly name: string,
    private readonly options: CallerOptions,
  ) {}

  /** Sends a request. The promise always resolves: a missing or malformed reply gives the outcome `info`. */
  ask(callerRequest: CallerRequest): Promise<ClientAnswer> {
    const { node, call, timeoutMs, operation } = callerRequest;
    this.#lastId += 1;
    const id = this.#lastId;
    const body = { ...call.request, msg_id: id };

    // A program has no connections, so a caller's session lasts until the caller is replaced or its node restarts.
    operation?.hooks.called(this);
    const line = this.options.deliver({ src: this.name, dest: node, body });

    return new Promise((resolve) => {
      const cancelTimeOut = this.#startTimer(id, timeoutMs);
      this.#open = { node, call, timeoutMs, operation, id, line, cancelTimeOut, stray: null, resolve };
      this.#noteInJournal("ask", this.#open, () => briefOf(body));
    });
  }

  /**
   * Takes a message that the node `from` wrote for this client. Any node may answer, not only the one that was asked.
   */
  receive(from: NodeName, line: string, message: Message): void {
    const open = this.#open;
    if (open === null) return;

    const { body } = message;
    if (body["in_reply_to"] !== open.id) return this.#receiveStray(open, line, body);

    open.operation?.hooks.returned();
    this.#noteInJournal("answer", open, () => briefOf(body), from);

    // An error without a code counts as a time-out. Maelstrom's Go library leaves that code out, because it is 0
    // (findings/maelstrom-go-timeout.sh).
    const { type, code = errorCodes.timeout, text } = body;
    const isErrorToLoad = type === "error" && open.operation !== null;
    if (isErrorToLoad && typeof code === "number") return this.#end(answerOfError(open.call, code, text));

    const exact = exactBody(line, message);
    const output = type === replyTypeOf(open.call) ? open.call.output(body, exact) : undefined;
    const flaw = output === undefined ? undefined : flawOf(open.call, body, exact);
    if (output !== undefined && flaw === undefined) return this.#end({ outcome: "ok", output });

    const reason = isErrorToLoad ? 'An error needs a number as its "code".' : flaw;
    const remark = reason === undefined ? "" : ` ${reason}`;
    this.#report(open, from, "wrong-reply", `answered ${shortened(open.line)} with ${shortened(line)}.${remark}`);
    this.#end({ outcome: "info", error: "a malformed reply" });
  }

  /** Remembers a reply that does not name the open request, because it may explain a time-out. */
  #receiveStray(open: OpenRequest, line: string, { type, in_reply_to: repliedId }: Body): void {
    const isMeantAsReply = type === replyTypeOf(open.call) || type === "error";
    if (!isMeantAsReply) return;

    const isLateReply = isEarlierId(repliedId, open.id);
    // A late reply to an earlier request says less about a time-out than a reply with a wrong id does. So it never
    // replaces a stray reply that is already known.
    if (!isLateReply || open.stray === null) open.stray = line;
    // During the setup, a reply with a wrong id can only be meant for the open request. So the request fails at once,
    // and the user need not wait for its time-out.
    if (open.operation === null && !isLateReply) this.#giveUp(open.id);
  }

  /**
   * Takes a message that a node addressed to itself, with this client's name as its `src`. That is probably a reply in
   * which the node forgot to swap `src` and `dest`.
   */
  receiveSelfAddressed(from: NodeName, line: string, { body }: Message): void {
    const open = this.#open;
    if (open?.node !== from) return;
    // A node may put off a request of the load by sending it to itself, which is allowed. So during the load, such a
    // message is only a mistake if it has the type of the reply.
    if (open.operation !== null && body["type"] !== replyTypeOf(open.call)) return;

    const description = `wrote ${shortened(line)} to itself. A reply swaps the "src" and the "dest" of its request.`;
    this.#report(open, from, "wrong-reply", description);
    this.#end({ outcome: "info", error: "a malformed reply" });
  }

  /** Ends the open request with an indeterminate outcome. */
  hangUp(): void {
    this.#end({ outcome: "info", error: "the client was closed" });
  }

  /**
   * Keeps the open request from timing out while its node is paused. Afterwards the request gets its whole time again.
   */
  setPaused(isPaused: boolean): void {
    const open = this.#open;
    open?.cancelTimeOut();
    if (open !== null && !isPaused) open.cancelTimeOut = this.#startTimer(open.id, open.timeoutMs);
  }

  /** Returns a function that cancels the timer. */
  #startTimer(id: number, afterMs: number): () => void {
    const { clock } = this.options;
    return clock.after(afterMs, () => clock.afterOutput(() => this.#giveUp(id)));
  }

  /** Ends the request with this id if it is still open, and reports why it may have got no reply. */
  #giveUp(id: number): void {
    const open = this.#open;
    if (open?.id !== id) return;

    const { node, stray, timeoutMs, operation } = open;
    const request = shortened(open.line);
    const strayId = stray === null ? null : (JSON.parse(stray) as Message).body["in_reply_to"];
    // A stray reply with the id of an earlier request may just be late or repeated. Any other is a mistake in the id.
    if (stray !== null && !isEarlierId(strayId, id)) {
      const flaw = strayId === undefined ? 'has no "in_reply_to"' : 'has a wrong "in_reply_to"';
      this.#report(open, node, "wrong-id", `answered ${request} with ${shortened(stray)}, which ${flaw}.`);
    } else {
      const description = `did not answer ${request} within ${timeoutMs / 1000} s.${this.#hintsOnSilence(open)}`;
      this.#report(open, node, operation === null ? "no-setup" : "no-reply", description);
    }
    this.#end({ outcome: "info", error: noReply });
  }

  #hintsOnSilence({ node, stray, timeoutMs, operation }: OpenRequest): string {
    let hints = stray === null ? "" : ` Its reply ${shortened(stray)} names an earlier request.`;

    const unfinished = this.options.unfinishedLineOf(node);
    if (unfinished !== "") hints += ` It wrote ${shortened(unfinished)}, but no line break after it.`;
    else if (this.options.silentMsOf(node) > timeoutMs / 2) hints += silenceHint(operation === null);
    return hints;
  }

  /** Reports a mistake of a node, with an example of the right reply. `description` follows the node's name. */
  #report(open: OpenRequest, node: NodeName, mistake: ProtocolMistake["mistake"], description: string): void {
    const { call, id, operation } = open;
    const value = call.expects === null ? "" : `,"${call.expects.field}":${call.expects.shown}`;
    const fields = `"type":"${replyTypeOf(call)}","in_reply_to":${id}${value}`;
    const expected = `{"src":"${node}","dest":"${this.name}","body":{${fields}}}`;

    const message = `${node} ${description} Expected: ${expected}`;
    const thread = operation?.thread ?? null;
    this.options.reportMistake({ node, mistake, message, thread, request: call.request.type });
  }

  /**
   * Notes a request or its reply for the report's diagram. `peer` is the node that got the request or wrote the reply.
   */
  #noteInJournal(kind: "ask" | "answer", { node, id, operation }: OpenRequest, text: () => string, peer = node): void {
    if (operation === null || !this.options.journal.isKept) return;

    const name = `${this.name} ${id}`;
    const commandOf = () => ({ id: name, request: name, key: operation.key, text: text() });
    this.options.journal.noteClientMessage(kind, node, operation.thread, commandOf, peer);
  }

  #end(answer: ClientAnswer): void {
    const open = this.#open;
    this.#open = null;
    open?.cancelTimeOut();
    open?.resolve(answer);
  }
}
