// Reads socket counters and tries connections inside a container's network namespace. The program that does so
// (scripts/socket-tools.cjs) keeps running and answers JSON lines. Starting it anew for each request would be too slow,
// because each `docker exec` costs 0.1 s, or seconds on a busy machine.
import type { Readable, Writable } from "node:stream";
import { createInterface } from "node:readline";
import type Docker from "dockerode";
import { scriptText, orElse } from "../common/index.js";
import { ClusterError } from "../cluster/index.js";
import type { SsReading } from "../cluster/toxiproxy/index.js";
import { startInteractive } from "./run-inside.js";

const callTimeoutMs = 8_000;
const maxQuotedCharacters = 200;

interface Request {
  readonly run: "ss" | "dial";
  readonly host?: string;
  readonly port?: number;
}

interface Answer {
  /** The id that was sent with the request. */
  readonly id: number;
  /** The output of `ss`, or "accepted" or "refused" for a connection. Missing if there is an `error`. */
  readonly output?: string;
  /** When `ss` ran, on the container's monotonic clock. */
  readonly read?: SsReading["read"];
  readonly error?: string;
}

/** The tools in one container. Their program starts at the first call, and again after it has ended. */
export class NamespaceTools {
  #session: Promise<Session> | null = null;
  #idleTimer: NodeJS.Timeout | undefined;

  constructor(
    private readonly docker: Docker,
    readonly container: Docker.Container,
    /** The program ends after this idle time, because it uses the container's memory. */
    private readonly idleMs: number,
  ) {}

  /** Returns the output of `ss -4tineHO`, which lists each IPv4 TCP socket with its byte counts. */
  async ss(): Promise<SsReading> {
    const { output = "", read } = await this.#call({ run: "ss" });
    if (read === undefined)
      throw new Error("expected a timestamp with the socket counters from the proxy's container, but got none");
    return { output, read };
  }

  async dial(host: string, port: number): Promise<"accepted" | "refused"> {
    const { output } = await this.#call({ run: "dial", host, port });
    return output === "accepted" ? output : "refused";
  }

  /** Ends the program. The next call starts it again. */
  close(): void {
    clearTimeout(this.#idleTimer);
    void this.#session?.then((session) => session.close("closed")).catch(() => undefined);
    this.#session = null;
  }

  async #call(request: Request): Promise<Answer> {
    clearTimeout(this.#idleTimer);
    this.#idleTimer = setTimeout(() => this.close(), this.idleMs).unref();

    // The program may have ended with a restart of its container, or its start may have failed. In both cases it is
    // started again, unless a concurrent call has already started it while this one awaited `previous`.
    const previous = this.#session;
    const isUsable = (await previous?.catch(() => null))?.ended === false;
    if (!isUsable && this.#session === previous) this.#session = null;
    this.#session ??= Session.open(this.docker, this.container);
    return (await this.#session).call(request);
  }
}

/** One run of the program, with the requests that wait for an answer. */
class Session {
  readonly #waiting = new Map<number, { resolve: (answer: Answer) => void; reject: (error: Error) => void }>();
  #lastId = 0;
  ended = false;

  static async open(docker: Docker, container: Docker.Container): Promise<Session> {
    const command = ["node", "-e", scriptText("docker/scripts/socket-tools.cjs")];
    const helper = { command, action: "start the socket counters", withErrors: false };
    const { requests, answers } = await startInteractive(docker, container, helper);
    return new Session(requests, answers);
  }

  private constructor(
    private readonly stream: Writable,
    answers: Readable,
  ) {
    createInterface({ input: answers }).on("line", (line) => this.#read(line));
    stream.on("error", () => undefined);
    stream.once("close", () => this.close("it ended"));
    stream.once("end", () => this.close("it ended"));
  }

  call(request: Request): Promise<Answer> {
    this.#lastId += 1;
    const id = this.#lastId;
    const timer = setTimeout(() => this.close(`no answer within ${callTimeoutMs} ms`), callTimeoutMs);
    const answered = new Promise<Answer>((resolve, reject) => this.#waiting.set(id, { resolve, reject }));

    // If the program has ended, `close` rejects all waiting requests, and so this one too.
    if (this.ended) this.close("it ended");
    else this.stream.write(`${JSON.stringify({ id, ...request })}\n`);
    return answered.finally(() => {
      clearTimeout(timer);
      this.#waiting.delete(id);
    });
  }

  close(reason: string): void {
    this.ended = true;
    this.stream.destroy();
    for (const { reject } of this.#waiting.values())
      reject(new ClusterError(`the program that measures Toxiproxy's traffic has ended: ${reason}`));
  }

  #read(line: string): void {
    const answer = parseAnswer(line);
    // A line that is no answer is Docker's reason why it could not start the program.
    if (answer === null) return this.close(`expected an answer, but got "${line.slice(0, maxQuotedCharacters)}"`);
    const waiting = this.#waiting.get(answer.id);
    if (answer.output !== undefined) waiting?.resolve(answer);
    else waiting?.reject(new ClusterError(answer.error ?? "no output"));
  }
}

/** Parses an answer of the program; null for any other line. */
export function parseAnswer(line: string): Answer | null {
  const value = orElse(null, () => JSON.parse(line) as Partial<Answer> | null);
  return typeof value?.id === "number" ? (value as Answer) : null;
}
