// A client of one node. It sends one operation at a time and reports an honest outcome.
import { request } from "node:http";
import type { Address, Client, ClientAnswer, ClientHooks, ClientInvocation, JsonValue } from "minos-suite";

/**
 * Errors that guarantee that the operation did not and will not happen.
 * TODO: list only those that your system documents as definite. A status code is seldom enough:
 * etcd's gateway answers 503 to writes that took effect. If your library retries, no error is definite.
 */
const definiteRefusals = [/the first node is away/];

export class ToyClient implements Client {
  #destroy = (): void => undefined;

  constructor(private readonly address: Address) {}

  /**
   * Performs one operation. Verdicts are only as reliable as its outcome:
   * - `ok`: it was answered.
   * - `fail`: it certainly did not happen.
   * - `info`: it may have happened, as after a timeout or any other error. Minos then replaces this client.
   */
  async invoke({ function: name, key, input, timeoutMs }: ClientInvocation, hooks: ClientHooks): Promise<ClientAnswer> {
    let isSent = false;
    const timer = setTimeout(() => this.close(), timeoutMs);
    try {
      const called = (): void => {
        isSent = true;
        hooks.called();
      };
      return { outcome: "ok", output: await this.#ask({ function: name, key, input }, called, () => hooks.returned()) };
    } catch (thrown) {
      const error = (thrown as Error).message;
      // A read never changes anything.
      const isCertain = !isSent || name === "get" || definiteRefusals.some((refusal) => refusal.test(error));
      return { outcome: isCertain ? "fail" : "info", error };
    } finally {
      clearTimeout(timer);
    }
  }

  /**
   * TODO: use your system's protocol. Call `called` just before the first byte leaves, and
   * `returned` when the answer arrives. If you use a library, turn off its retries, and its
   * reconnects if an operation takes several requests. `minos check-system` tests both.
   */
  #ask(operation: JsonValue, called: () => void, returned: () => void): Promise<JsonValue> {
    return new Promise((resolve, reject) => {
      const asked = request({ ...this.address, path: "/", method: "POST", agent: false }, (answer) => {
        let text = "";
        answer.setEncoding("utf8").on("data", (chunk: string) => {
          text += chunk;
        });
        answer.on("error", reject);
        answer.on("end", () => {
          if (answer.statusCode !== 200) return reject(new Error(`answered ${answer.statusCode}: ${text}`));
          returned();
          resolve(decode(text));
        });
      });
      this.#destroy = () => void asked.destroy(new Error("closed, or timed out"));
      asked.on("error", reject);
      asked.on("socket", (socket) =>
        socket.once("connect", () => {
          called();
          asked.end(JSON.stringify(operation));
        }),
      );
    });
  }

  close(): void {
    this.#destroy();
  }
}

/** Passes an empty or damaged answer on as a value that nobody has written. An error would hide it from the checker. */
function decode(text: string): JsonValue {
  try {
    return JSON.parse(text) as JsonValue;
  } catch {
    return `no JSON: ${JSON.stringify(text)}`;
  }
}
