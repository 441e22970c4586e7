// A `Client` that sends each operation to a process of the user's client command, and turns the reply into an outcome.
// A client command is a client in any language, which Minos runs as a program and talks to in JSON lines (protocol.ts).
import type { Client, ClientAnswer, ClientHooks, ClientInvocation, ClientRequest } from "../../index.js";
import { fieldOf, noProcess, transactInputOf, type JsonValue } from "../../../history/index.js";
import { Outputs, stepsOf, type JsonTransactionStep } from "./outputs.js";
import { timedOut } from "./protocol.js";
import type { Lease } from "./pool.js";

/**
 * Minos waits for an answer this much longer than the operation's time-out. The process starts its own timer only when
 * it gets the request, and it needs a moment to report that the timer has expired.
 */
const slackMs = 200;

export class CommandClient implements Client {
  /** Whether an operation is under way. */
  #isInvoked = false;
  /**
   * Stands for the connection of the process, which Minos cannot see. The object is replaced whenever that connection
   * may have been: with another process, and after each error, because the protocol tells a client to reconnect then.
   */
  #connection = {};

  constructor(
    /** The client's hold on one process from the pool that all clients share (pool.ts). */
    private readonly lease: Lease,
    /** Checks that the answers of the process have the right form. */
    private readonly outputs: Outputs,
    /** Goes before each key that is sent to the process. The history has the keys without the prefix. */
    private readonly prefix: string,
  ) {}

  async invoke(invocation: ClientInvocation, hooks: ClientHooks): Promise<ClientAnswer> {
    if (this.#isInvoked) throw new Error("a client got a new operation before its last one had ended");
    this.#isInvoked = true;
    try {
      return await this.#perform(invocation, hooks);
    } finally {
      this.#isInvoked = false;
    }
  }

  close(): void {
    this.lease.close();
  }

  async #perform(invocation: ClientInvocation, hooks: ClientHooks): Promise<ClientAnswer> {
    const { prefix } = this;
    // A function without a signature would end the checks of the workload's values.
    const outputs = invocation.isBesideWorkload === true ? new Outputs(null) : this.outputs;
    const { timeoutMs, sessionToken } = invocation;
    const beganMs = performance.now();

    if (!this.lease.isReady) this.#connection = {};
    // The wait for a process may take only half of the operation's time. A request that was sent any later would
    // probably time out, and be indeterminate although the system has done nothing wrong.
    const error = this.lease.isReady ? null : await this.lease.prepare(timeoutMs / 2);

    // If Minos itself has stood still, the wait has ended far later than that limit, and no time may be left at all.
    const leftMs = timeoutMs - (performance.now() - beganMs);
    if (leftMs <= 0) return { outcome: "fail", error: `${noProcess}: the operation's time ran out first`, attempts: 0 };

    if (invocation.relayed !== undefined) this.lease.carry(invocation.relayed);
    if (!this.lease.isReady) return { outcome: "fail", error: error ?? "the client was closed", attempts: 0 };

    const request = withPrefixedKeys(invocation, prefix);
    if (outputs.keepsProcess(request)) this.lease.keepProcess();
    if (invocation.pause !== undefined) this.lease.pause(invocation.pause);

    const check = outputs.expect(request);
    const limitMs = leftMs + slackMs;
    const line = { f: request.function, key: request.key, input: request.input };
    const lineInSession = sessionToken === undefined ? line : { ...line, session_token: sessionToken };
    hooks.called(this.#connection);
    const reply = await this.lease.ask(lineInSession, limitMs, check);
    if (reply.kind === "ok" || reply.kind === "fail") hooks.returned();

    if (reply.kind === "ok")
      return { outcome: "ok", output: outputForHistory(invocation, reply.output), sessionToken: reply.sessionToken };

    this.#connection = {};
    if (reply.kind === "silence") return { outcome: "info", error: timedOut(limitMs) };
    // An indeterminate read is recorded as `fail`, because it has changed nothing in any case.
    const hasNoEffect = reply.kind === "fail" || (reply.kind === "info" && outputs.isRead(request));
    return { outcome: hasNoEffect ? "fail" : "info", error: reply.error };
  }
}

/** Returns the request with the prefix before its key, and before each key of a transaction. */
export function withPrefixedKeys(request: ClientRequest, prefix: string): ClientRequest {
  if (prefix === "") return request;
  const prefixed = (key: JsonValue = null): JsonValue => {
    if (key === null) return null;
    return prefix + (typeof key === "string" ? key : JSON.stringify(key));
  };
  return { function: request.function, key: prefixed(request.key), input: withKeysInInput(request, prefixed) };
}

/** Returns the input of a request, with each key in it replaced. Only a transaction has keys in its input. */
function withKeysInInput(request: ClientRequest, replace: (key?: JsonValue) => JsonValue): JsonValue {
  const onLogs = transactInputOf(request);
  if (onLogs === null) return stepsOf(request)?.map((step) => step.with(1, replace(step[1]))) ?? request.input;

  const { consume, sends } = onLogs;
  return {
    ...onLogs,
    consume: consume === null ? null : { ...consume, to: replace(consume.to) },
    sends: sends.map(([log, value]) => [replace(log), value]),
  };
}

/**
 * Returns the output as the history records it. The steps of a transaction get their keys back without the prefix.
 * The output must have passed the check of `Outputs.expect`, which ensures that it has as many steps as the request.
 */
export function outputForHistory(request: ClientRequest, output: JsonValue): JsonValue {
  // Languages such as Go write null for a field that was not set. The checker would read `observed: null` as "the cas
  // found the key absent", so the field is dropped.
  if (request.function === "cas" && fieldOf(output, "observed") === null)
    return { status: fieldOf(output, "status") ?? null };

  const steps = stepsOf(request);
  if (steps === null) return output;
  return (output as readonly JsonTransactionStep[]).map((step, index) => step.with(1, steps[index]?.[1] ?? null));
}
