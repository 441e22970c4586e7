// Runs one operation through a client. A client is user code, so it may throw, hang or give an invalid answer. The
// operation then still gets an outcome: `fail` only if its request was certainly not sent, and otherwise `info`.
import { brokenContract, notJsonIn, outcomes } from "../../history/index.js";
import { errorText } from "./ask-status.js";
import type { Client, ClientAnswer, ClientHooks, ClientInvocation, ClientReply } from "../client.js";

/** The error for an answer without a call time, which the checker cannot judge. */
export const neverCalled =
  "a client answered `ok` and never called `hooks.called()`: call it just before the request is sent, or no verdict can be given";

/**
 * Minos waits this much longer than an operation's time-out, because a client's timer may be late on a busy machine.
 */
const graceMs = 1_000;

/** Runs one operation and never rejects. `connect` returns a new or existing client. */
export function invokeClient(
  connect: () => Promise<Client>,
  invocation: ClientInvocation,
  hooks: ClientHooks,
): Promise<ClientReply> {
  return new Promise((resolve) => void new OpenInvocation(hooks, resolve).start(connect, invocation));
}

/** One operation under way. `done` is called exactly once, and never before `start` has returned. */
export class OpenInvocation {
  /** Whether the client has called `hooks.called`, so that the request may have been sent. */
  #isCalled = false;
  #isOver = false;
  #timer: NodeJS.Timeout | undefined;
  /** The hooks that the client gets. They keep a late client from recording times for an operation that is over. */
  readonly #guardedHooks: ClientHooks = {
    called: (connection) => {
      // The history has already closed the operation, so a request that is sent now would be missing from it. The error
      // keeps the client from sending it.
      if (this.#isOver) throw new Error("the client tried to send a request for an operation that has already ended");
      this.#isCalled = true;
      this.hooks.called(connection);
    },
    returned: () => {
      if (!this.#isOver) this.hooks.returned();
    },
    // This hook is always passed on, because an answer to a repeated request may arrive after the operation has ended.
    repeated: (event) => this.hooks.repeated?.(event),
  };

  constructor(
    private readonly hooks: ClientHooks,
    private readonly done: (reply: ClientReply) => void,
  ) {}

  /** Connects and invokes the client. Never rejects, because every failure becomes a reply. */
  async start(connect: () => Promise<Client>, invocation: ClientInvocation): Promise<void> {
    const { timeoutMs } = invocation;
    const endAsLate = (): void =>
      this.#end(reply("info", `${brokenContract.late} within its time-out of ${timeoutMs} ms`));
    this.#timer = setTimeout(endAsLate, timeoutMs + graceMs);

    let answer: ClientReply;
    try {
      const client = await connectOrReject(connect);
      answer = replyOf(await client.invoke(invocation, this.#guardedHooks));
    } catch (error) {
      // If the request was sent, the operation is indeterminate.
      answer = reply(this.#isCalled ? "info" : "fail", `${brokenContract.threw} \`${errorText(error)}\``);
    }
    this.#end(answer);
  }

  /** Call this when the client is closed during the operation. It then gets only `graceMs` to answer. */
  clientClosed(): void {
    if (this.#isOver) return;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#end(reply("info", "the client was closed and gave no answer")), graceMs);
  }

  #end(answer: ClientReply): void {
    if (this.#isOver) return;
    this.#isOver = true;
    clearTimeout(this.#timer);
    this.done(answer);
  }
}

/** Turns a synchronous throw into a rejection, so that `start` never calls `done` before it has returned. */
function connectOrReject(connect: () => Promise<Client>): Promise<Client> {
  try {
    return connect();
  } catch (error) {
    return Promise.reject(error);
  }
}

const reply = (outcome: ClientReply["outcome"], error: string | null): ClientReply => ({
  outcome,
  output: null,
  error,
  attempts: 1,
  systemIndex: null,
});

const malformed = (problem: string): ClientReply => reply("info", `${brokenContract.answered} ${problem}`);

/** Validates an answer, which may come from plain JavaScript. An invalid one becomes `info`. */
export function replyOf(answer: Partial<ClientAnswer> | undefined): ClientReply {
  const { outcome, output = null, error = null, attempts = 1, systemIndex = null, sessionToken = null } = answer ?? {};
  if (outcome === undefined || !outcomes.includes(outcome))
    return malformed(`\`outcome: ${JSON.stringify(outcome)}\`, which is not ok, fail or info`);

  const nonJson = notJsonIn(output);
  if (nonJson !== null) return malformed(`with ${nonJson} in its output, which must hold only JSON values`);
  const nonJsonInToken = notJsonIn(sessionToken);
  if (nonJsonInToken !== null) return malformed(`with ${nonJsonInToken} in its \`sessionToken\`, which must be JSON`);
  if (!Number.isSafeInteger(attempts) || attempts < 0 || (systemIndex !== null && !Number.isSafeInteger(systemIndex)))
    return malformed("with `attempts` or a `systemIndex` that is not a whole number");

  const reason = error === null ? null : errorText(error);
  if (sessionToken === null) return { outcome, output, error: reason, attempts, systemIndex };
  return { outcome, output, error: reason, attempts, systemIndex, sessionToken };
}
