// Controls the holding of one node's threads. The node's tracer does the work (program/holds/holds.h).
//
// A tracer ends with its node, so this file keeps the order and hands it to the next one. The tracer also reports for
// each process whether its threads can be held. This file turns those reports into a reason for the verdict.
import { ClusterError } from "../../cluster.js";
import type { HoldOrder } from "./contract.js";

/**
 * Why the threads of a process cannot be held, by the tracer's word for it. `%` stands for the program's name. A
 * launcher has no symbols either, so that reason comes last.
 */
const obstacles: Readonly<Record<string, string>> = {
  untraceable: "the node has a tracer already, or this machine forbids ptrace",
  runtime: "% is an interpreter or a virtual machine, and the functions that it runs have no fixed addresses",
  sanitized: "% was built with a sanitizer, which does not work under a tracer",
  "handles-traps": "% uses the signal SIGTRAP itself",
  unreadable: "Linux hides the memory of %, as it does after a change of the user",
  "no-symbols": "% has neither symbols nor the table of functions of Go 1.18 or newer",
};

interface TracedProcess {
  /** `holdable`, or a key of `obstacles`. */
  readonly fitness: string;
  readonly program: string;
}

function firstObstacleOf(processes: readonly TracedProcess[]): string | null {
  for (const [obstacle, why] of Object.entries(obstacles)) {
    const process = processes.findLast(({ fitness }) => fitness === obstacle);
    if (process !== undefined) return why.replace("%", () => process.program || "its program");
  }
  return null;
}

export class NodeThreads {
  /** A backend sets this before the start if a tracer could disturb the node, which then gets none for its threads. */
  whyNotTraced: string | null = null;
  #order: HoldOrder | null = null;
  /** The living processes by their ids, with the youngest last. */
  readonly #processes = new Map<number, TracedProcess>();

  /** `send` gives a request to the node's interceptor, if it has one now, and waits for the answer. */
  constructor(private readonly send: (request: string) => Promise<unknown>) {}

  /** The request that gives an interceptor the order in force. */
  get request(): string {
    const { holdMs = 0, seed = 0, functions = [] } = this.#order ?? {};
    const names = functions.map((name) => `\t${name}\t`).join("");
    return `hold-threads ${holdMs} ${seed} ${names}`;
  }

  /** See `Threads.hold`. */
  async hold(order: HoldOrder): Promise<void> {
    if (this.#order === order) return;
    if (this.#order !== null) throw new ClusterError("another fault is already holding threads of this node");

    this.#order = order;
    await this.send(this.request);
  }

  /** Ends this order if it is in force. Without an argument, ends any order. */
  async release(order = this.#order): Promise<void> {
    if (order === null || order !== this.#order) return;

    this.#order = null;
    await this.send(this.request);
  }

  /** See `Threads.whyImpossible`. */
  get whyImpossible(): string | null {
    if (this.whyNotTraced !== null) return this.whyNotTraced;

    const processes = [...this.#processes.values()];
    return processes.some(({ fitness }) => fitness === "holdable") ? null : firstObstacleOf(processes);
  }

  /** See `Threads.whyIncomplete`. A process without symbols is mostly a launcher, such as a shell. */
  get whyIncomplete(): string | null {
    return firstObstacleOf([...this.#processes.values()].filter(({ fitness }) => fitness !== "no-symbols"));
  }

  /** Takes the tracer's report on a process, such as `runtime java`. The report is empty if the process has ended. */
  noteProcess(id: number, report: string): void {
    const [fitness = "", ...words] = report.split(" ");
    if (report === "") this.#processes.delete(id);
    else this.#processes.set(id, { fitness, program: words.join(" ") });
  }

  noteHold(functionName: string): void {
    this.#order?.onHold(functionName);
  }

  forgetProcesses(): void {
    this.#processes.clear();
  }
}
