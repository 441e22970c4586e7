// The process of a host, which carries out `minos run` for many runs side by side (campaign/batch/hosts.ts).
//
// Each run has its own arguments, terminal and signal. All have the same working folder and environment, because they
// come from one command. They also share the registry of secrets, which can only mask more. Nothing tells which run an
// uncaught error has harmed, so such an error ends them all as Ctrl-C does, and the batch starts another host.
import { setMaxListeners } from "node:events";
import { Writable } from "node:stream";
import { lagEveryMs, type AboutRun, type FromHost, type ToHost } from "../../campaign/index.js";
import { keepBuiltinServers } from "../../cluster/toxiproxy/index.js";
import { hasManyLoggedSecrets } from "../../history/index.js";
import { startLagMonitor, type ExitCode } from "../../run/index.js";
import { runCli, type Commands } from "../cli.js";
import { Output } from "../output.js";
import { printError } from "../print-error.js";
import { createTerminal, type CommandTerminal } from "../terminal.js";
import { canShareProcess, type HostedRun } from "./hosted-run.js";
import { Judges } from "./judges.js";

/** After an uncaught error, or without their batch, the runs get this long to stop their nodes and to be judged. */
const cleanEndMs = 120_000;

/** Without a callback, sending to a parent that is gone would raise an unhandled error. */
const send = (message: FromHost): unknown => process.connected && process.send?.(message, () => undefined);

/** One `minos run` in this process. */
class RunOfHost {
  readonly interruption = new AbortController();
  /** Aborts when the run's judge must be killed. */
  readonly overdue = new AbortController();
  readonly #terminal: CommandTerminal;
  #stdout = "";
  /** What the batch is told in place of the command's result. */
  #otherEnd: AboutRun | null = null;
  #codeOfUncaught: ExitCode | null = null;

  constructor(
    private readonly id: number,
    judges: Judges,
  ) {
    // A large cluster makes many calls to Docker at once, and each one listens to the signal.
    setMaxListeners(0, this.interruption.signal);
    const hosted: HostedRun = {
      signal: this.interruption.signal,
      admits: (request) => {
        if (!canShareProcess(request)) this.#otherEnd = { type: "declined" };
        if (this.#otherEnd !== null) return false;

        this.#tell({ type: "accepted" });
        judges.warmUp();
        return true;
      },
      heartbeat: (heartbeat) => this.#tell({ type: "heartbeat", heartbeat }),
      judge: judges.judgeOf(this.overdue.signal, (signal) => {
        this.#otherEnd = { type: "judge-died", signal };
      }),
    };

    const stdout = new Writable({
      decodeStrings: false,
      write: (text: string, _encoding, done) => {
        this.#stdout += text;
        done();
      },
    });
    const writeError = (text: string): void => this.#tell({ type: "stderr", text });
    this.#terminal = { ...createTerminal(true, { output: new Output(stdout), writeError }), hosted };
  }

  async perform(commands: Commands, args: readonly string[]): Promise<void> {
    const code = await runCli(commands, args, this.#terminal);
    await this.#terminal.output.flushed();
    this.#tell(this.#otherEnd ?? { type: "ended", code: this.#codeOfUncaught ?? code, stdout: this.#stdout });
  }

  reportUncaught(error: unknown): void {
    this.#codeOfUncaught ??= printError(error, this.#terminal);
  }

  #tell(message: AboutRun): void {
    send({ ...message, id: this.id });
  }
}

/** Makes the runs that the parent process sends, until it disconnects. `commands` must have `run`. */
export function hostRuns(commands: Commands): void {
  const runs = new Map<number, RunOfHost>();
  const judges = new Judges();
  let proxies = keepBuiltinServers();
  let isEnding = false;

  // Each run under way has its handlers for the exit of the process.
  process.setMaxListeners(0);
  for (const stream of [process.stdout, process.stderr]) stream.on("error", () => undefined);

  const exitIfIdle = async (): Promise<void> => {
    if (process.connected || runs.size > 0) return;
    await Promise.all([judges.close(), proxies.release()]);
    process.exit(0);
  };
  const endAll = (): void => {
    if (!isEnding) setTimeout(() => process.exit(1), cleanEndMs).unref();
    isEnding = true;
    send({ type: "retiring" });
    for (const run of runs.values()) run.interruption.abort();
    void exitIfIdle();
  };

  for (const name of ["SIGINT", "SIGTERM", "SIGHUP", "disconnect"]) process.on(name, endAll);
  process.on("uncaughtException", (error) => {
    // The batch counts each failed run, and one error is one failure.
    const [oldest] = runs.values();
    if (!isEnding) oldest?.reportUncaught(error);
    endAll();
  });

  const start = async (id: number, args: readonly string[]): Promise<void> => {
    const run = new RunOfHost(id, judges);
    runs.set(id, run);
    if (isEnding) run.interruption.abort();

    // The process of the proxies may have died, and its successor must be kept then.
    const earlier = proxies;
    proxies = keepBuiltinServers();
    void earlier.release();

    await run.perform(commands, args);
    runs.delete(id);
    await exitIfIdle();
  };
  process.on("message", (message: ToHost) => {
    if (message.type === "start") void start(message.id, message.args);
    else runs.get(message.id)?.[message.type === "kill" ? "overdue" : "interruption"].abort();
  });

  const lag = startLagMonitor(Infinity, () => undefined, "resting");
  setInterval(() => {
    send({ type: "lag", lagMs: lag.recentMs });
    if (hasManyLoggedSecrets()) send({ type: "retiring" });
  }, lagEveryMs);
  if (!process.connected) endAll();
}
