// The client that `cluster.client(node)` gives to a test. It wraps the system's own client, sends one operation at a
// time, and records each call and return in the history, by the same rules as the clients of a run.
import { invokeClient, neverCalled, type Client, type ClientReply } from "../../cluster/index.js";
import type { JsonValue, Recorder, ReceiveTime } from "../../history/index.js";

export interface TestClientInput {
  /** The node that the client talks to, or null if the system's client chooses nodes itself. */
  readonly node: string | null;
  /** The number of this client among those of the test. It is also its first process number. */
  readonly thread: number;
  /**
   * The most clients that a test may have. After an indeterminate operation, a client's process number grows by this
   * much, as in Jepsen, so that it never equals that of another client.
   */
  readonly threads: number;
  readonly recorder: Recorder;
  readonly timeoutMs: number;
  readonly connect: () => Promise<Client>;
}

/**
 * What `cluster.client(node)` returns. Each call is recorded in the history, and resolves to `{ outcome, output, error }`. The
 * outcome is `ok`, `fail` or `info` (indeterminate), so an error of the system does not reject.
 */
export class TestClient {
  #process: number;
  #client: Client | null = null;
  #isBusy = false;

  constructor(private readonly options: TestClientInput) {
    this.#process = options.thread;
  }

  /** Reads a key. */
  get(key: JsonValue): Promise<ClientReply> {
    return this.invoke("get", key, null);
  }

  /** Writes a key. */
  put(key: JsonValue, value: JsonValue): Promise<ClientReply> {
    return this.invoke("put", key, value);
  }

  /** Compare-and-set: writes `next` only if the key has the value `expected`. */
  cas(key: JsonValue, expected: JsonValue, next: JsonValue): Promise<ClientReply> {
    return this.invoke("cas", key, { expected, new: next });
  }

  /**
   * Calls any of the system's `functions`, as in `invoke("append", "log-1", { body: 7 })`. The input is null by default, and
   * the time limit is the plan's `operation_timeout_ms`. Rejects if the client has an open operation.
   */
  async invoke(
    name: string,
    key: JsonValue,
    input: JsonValue = null,
    timeoutMs = this.options.timeoutMs,
  ): Promise<ClientReply> {
    if (this.#isBusy)
      throw new Error(
        "this client is still waiting for its last operation: await that operation, or use another client",
      );
    this.#isBusy = true;
    try {
      return await this.#perform(name, key, input, timeoutMs);
    } finally {
      this.#isBusy = false;
    }
  }

  async #perform(name: string, key: JsonValue, input: JsonValue, timeoutMs: number): Promise<ClientReply> {
    const { recorder, thread, threads, node } = this.options;
    const process = this.#process;
    let isCalled = false;
    let receiveTime: ReceiveTime | null = null;
    // The system's client calls these two when it sends the request, and when the answer arrives. So the recorded
    // times include neither the connecting before nor the parsing after.
    const called = (): void => {
      isCalled = true;
      recorder.call({ process, thread, node, function: name, key, input });
    };
    const returned = (): void => {
      receiveTime ??= recorder.receiveTime();
    };
    const connect = async (): Promise<Client> => {
      this.#client ??= await this.options.connect();
      return this.#client;
    };

    const reply = await invokeClient(connect, { function: name, key, input, timeoutMs }, { called, returned });
    if (!isCalled) {
      if (reply.outcome === "ok") throw new Error(neverCalled);
      // The request was never sent, as when no connection could be made. Record its call now, so that it can complete.
      called();
    }

    const error = reply.error === null ? {} : { error: reply.error };
    const completion = {
      type: reply.outcome,
      process,
      function: name,
      key,
      output: reply.output,
      attempts: reply.attempts,
    };
    recorder.complete({ ...completion, ...error }, receiveTime);
    if (reply.outcome === "info") {
      // The operation may still take effect, so this process never calls again. The client goes on as a new one.
      this.#process += threads;
      this.close();
    }
    return reply;
  }

  /** Closes the connection. The next operation opens a new one. */
  close(): void {
    this.#client?.close();
    this.#client = null;
  }
}
