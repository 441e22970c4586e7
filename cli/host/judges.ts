// Has the runs of a host judged in other processes (judge.ts). A check or a report may compute for a minute, or run out
// of memory, and the clients of the other runs must not notice that.
//
// Most verdicts take a fraction of a second, which is less than the start of a process. So the runs queue for one
// lasting judge, and a further one starts only while all are busy with long checks.
import { fork, type ChildProcess } from "node:child_process";
import { statSync, truncateSync } from "node:fs";
import { getPriority, setPriority } from "node:os";
import { setImmediate } from "node:timers/promises";
import { messageOf, orElse } from "../../common/index.js";
import { knownSecrets, type History, type HistoryEvent } from "../../history/index.js";
import { judgeCommand, judgeHere, portableRecord, ReportedFailure, type Judge } from "../../run/index.js";
import { judgingInBatch } from "../perform-run.js";
import type { FromJudge, Judgement, RunToJudge, ToJudge } from "./judge-messages.js";

/** A judge that has had one run for this long keeps no other run waiting. */
const longCheckMs = 5_000;
/** Copying this many events blocks the host for a few milliseconds. */
const eventsPerMessage = 1_000;
/** With a much lower priority, a judge on a full machine would miss the time limit of its checkers. */
const lowerPriorityBy = 3;

type Answer = Judgement | { readonly type: "died"; readonly signal: NodeJS.Signals | null };

class JudgeProcess {
  readonly ended: Promise<Answer>;
  /** Null while the judge is idle. */
  busySinceMs: number | null = null;
  readonly #child: ChildProcess;

  constructor() {
    const script = process.argv[1] ?? "";
    // The judge stays in the process group of the host, which the batch kills when the host has ended.
    this.#child = fork(script, [judgeCommand], {
      serialization: "advanced",
      stdio: ["ignore", "ignore", "inherit", "ipc"],
    });
    const { pid } = this.#child;
    // The clients of the host must not wait for a processor because of a check.
    if (pid !== undefined) orElse(undefined, () => setPriority(pid, getPriority() + lowerPriorityBy));

    this.ended = new Promise((resolve) => {
      this.#child.on("error", (error) => resolve({ type: "unable", why: messageOf(error) }));
      this.#child.once("exit", (_code, signal) => resolve({ type: "died", signal }));
    });
  }

  /** Rejects if the run cannot be sent. The judge is then unfit for another one. */
  async judge(run: RunToJudge, history: History, onNote: (text: string) => void): Promise<Answer> {
    const { promise: judgement, resolve } = Promise.withResolvers<Answer>();
    const onMessage = (message: FromJudge): void => (message.type === "note" ? onNote(message.text) : resolve(message));
    // A race with `ended` would keep each judgement in memory for as long as the judge lives.
    const onExit = (): void => resolve(this.ended);
    this.#child.on("message", onMessage).on("exit", onExit);

    try {
      for (const events of piecesOf(history)) await this.#send({ type: "events", events });
      await this.#send({ type: "run", run });
      return await judgement;
    } finally {
      this.#child.off("message", onMessage).off("exit", onExit);
    }
  }

  kill(): void {
    this.#child.kill("SIGKILL");
  }

  async close(): Promise<void> {
    if (this.#child.connected) this.#child.disconnect();
    await this.ended;
  }

  async #send(message: ToJudge): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      this.#child.send(message, (error) => (error === null ? resolve() : reject(error)));
    });
    await setImmediate();
  }
}

function* piecesOf({ events }: History): Generator<readonly HistoryEvent[]> {
  let piece: HistoryEvent[] = [];
  for (const event of events) {
    piece.push(event);
    if (piece.length < eventsPerMessage) continue;
    yield piece;
    piece = [];
  }
  yield piece;
}

interface AskOptions {
  readonly overdue: AbortSignal;
  readonly onNote: (text: string) => void;
}

export class Judges {
  readonly #processes = new Set<JudgeProcess>();
  readonly #waiting: ((judge: JudgeProcess) => void)[] = [];

  /** Starts the first judge, so that no verdict has to wait for that. */
  warmUp(): void {
    if (this.#processes.size === 0) this.#start();
  }

  /** The judge of one run. `overdue` kills the process that judges it, and `onDeath` is told if no judge survives the run. */
  judgeOf(overdue: AbortSignal, onDeath: (signal: NodeJS.Signals | null) => void): Judge {
    return async (input, files, record) => {
      const { plan, provenance, bugs = [], memory, observer } = input;
      const run = {
        plan,
        provenance,
        bugs,
        memory,
        files,
        record: portableRecord(record, input),
        secrets: knownSecrets(),
      };
      const ask = () => this.#ask(run, record.history, { overdue, onNote: (text) => observer.note(text) });

      const { historyFile } = files.directory;
      const recordedBytes = statSync(historyFile, { throwIfNoEntry: false })?.size;
      let answer = await ask();
      // Only this process knows all that the run has seen, so the death of one judge must not lose it.
      if (answer.type === "died" && !overdue.aborted && recordedBytes !== undefined) {
        // The judge may have appended the last line already.
        truncateSync(historyFile, recordedBytes);
        answer = await ask();
      }

      switch (answer.type) {
        case "judged":
          return answer.judged;
        case "failed":
          throw new ReportedFailure(answer.failure);
        case "died":
          onDeath(answer.signal);
          throw new Error("the process that judged the run has died");
        case "unable":
          // To stall the other runs can only make them unknown, which is better than to lose a violation.
          observer.note(`no other process could judge the run: ${answer.why}`);
          return judgeHere(judgingInBatch)(input, files, record);
      }
    };
  }

  async close(): Promise<void> {
    await Promise.all([...this.#processes].map((judge) => judge.close()));
  }

  async #ask(run: RunToJudge, history: History, { overdue, onNote }: AskOptions): Promise<Answer> {
    const judge = await this.#take();
    const kill = (): void => judge.kill();
    overdue.addEventListener("abort", kill, { once: true });
    const answer = await judge.judge(run, history, onNote).catch((error: unknown): Answer | Promise<Answer> => {
      this.#processes.delete(judge);
      kill();
      const isClosed = ["EPIPE", "ERR_IPC_CHANNEL_CLOSED"].includes((error as NodeJS.ErrnoException).code ?? "");
      return isClosed ? judge.ended : { type: "unable", why: messageOf(error) };
    });
    overdue.removeEventListener("abort", kill);
    this.#giveBack(judge);
    return answer;
  }

  #start(): JudgeProcess {
    const judge = new JudgeProcess();
    this.#processes.add(judge);
    void judge.ended.then(() => this.#processes.delete(judge));
    return judge;
  }

  async #take(): Promise<JudgeProcess> {
    const { promise, resolve } = Promise.withResolvers<JudgeProcess>();
    this.#waiting.push(resolve);
    this.#serveNext();

    const timer = setInterval(() => this.#serveNext(), longCheckMs / 4);
    return promise.finally(() => clearInterval(timer));
  }

  #serveNext(): void {
    const nowMs = performance.now();
    const judges = [...this.#processes];
    const idle = judges.find(({ busySinceMs }) => busySinceMs === null);
    const isAnySoonFree = judges.some(({ busySinceMs }) => busySinceMs !== null && nowMs - busySinceMs < longCheckMs);
    if (this.#waiting.length === 0 || (idle === undefined && isAnySoonFree)) return;

    const judge = idle ?? this.#start();
    judge.busySinceMs = nowMs;
    this.#waiting.shift()?.(judge);
  }

  /** One idle judge is enough, so any further one ends. */
  #giveBack(judge: JudgeProcess): void {
    const hasOtherIdle = this.#processes.values().some(({ busySinceMs }) => busySinceMs === null);
    if (hasOtherIdle) void judge.close();
    else judge.busySinceMs = null;
    this.#serveNext();
  }
}
