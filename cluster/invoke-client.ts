// Runs one operation through a client. A client is user code: if it throws, hangs or gives an
// invalid answer, the operation still gets an honest outcome.
import { brokenContract, notJsonIn, outcomes } from "../history/index.js";
import { errorText } from "./ask-status.js";
import type { Client, ClientAnswer, ClientHooks, ClientInvocation, ClientReply } from "./client.js";

/** The error for an answer without a call time, which the checker cannot judge. */
export const neverCalled =
  "a client answered `ok` and never called `hooks.called()`: call it just before the request is sent, or no verdict can be given";

/** Extra time beyond a client's time-out, for busy machines. */
const graceMs = 1_000;

/**
 * Runs one operation and never rejects.
 * `connect` returns a new or existing client. `closed` aborts if the client is closed early.
 */
export async function invokeClient(
  connect: () => Promise<Client>,
  invocation: ClientInvocation,
  hooks: ClientHooks,
  closed?: AbortSignal,
): Promise<ClientReply> {
  let isCalled = false;
  let isOver = false;
  const guarded: ClientHooks = {
    called() {
      // A request sent now would belong to no operation.
      if (isOver) throw new Error("this operation is over: nothing may be sent for it any more");
      isCalled = true;
      hooks.called();
    },
    returned() {
      if (!isOver) hooks.returned();
    },
    // Answers to copies may come at any time.
    repeated: (what) => hooks.repeated?.(what),
  };
  const { timeoutMs } = invocation;
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<ClientReply>((resolve) => {
    const error = `${brokenContract.late} within its time-out of ${timeoutMs} ms`;
    timer = setTimeout(() => resolve(reply("info", error)), timeoutMs + graceMs);
    closed?.addEventListener(
      "abort",
      () => {
        clearTimeout(timer);
        timer = setTimeout(() => resolve(reply("info", "the client was closed and gave no answer")), graceMs);
      },
      { once: true },
    );
  });
  const answered = async (): Promise<ClientReply> => {
    try {
      const client = await connect();
      return checked(await client.invoke(invocation, guarded));
    } catch (error) {
      // If the request was sent, its outcome is unknown.
      return reply(isCalled ? "info" : "fail", `${brokenContract.threw} \`${errorText(error)}\``);
    }
  };
  try {
    return await Promise.race([answered(), late]);
  } finally {
    isOver = true;
    clearTimeout(timer);
  }
}

const reply = (outcome: ClientReply["outcome"], error: string | null): ClientReply => ({
  outcome,
  output: null,
  error,
  attempts: 1,
  systemIndex: null,
});

/** Validates an answer, which may come from plain JavaScript. An invalid one becomes `info`. */
function checked(answer: Partial<ClientAnswer> | undefined): ClientReply {
  const { outcome, output = null, error = null, attempts = 1, systemIndex = null } = answer ?? {};
  if (outcome === undefined || !outcomes.includes(outcome))
    return reply(
      "info",
      `${brokenContract.answered} \`outcome: ${JSON.stringify(outcome)}\`, which is not ok, fail or info`,
    );
  const found = notJsonIn(output);
  if (found !== null)
    return reply("info", `${brokenContract.answered} with ${found} in its output, which must hold only JSON values`);
  if (!Number.isSafeInteger(attempts) || attempts < 0 || (systemIndex !== null && !Number.isFinite(systemIndex)))
    return reply("info", `${brokenContract.answered} with \`attempts\` or a \`systemIndex\` that is not a number`);
  return { outcome, output, error: error === null ? null : errorText(error), attempts, systemIndex };
}
