// Unchanged JavaScript programs in this process, on a virtual clock. It reads no real clock, so the
// same plan and program give the same history, byte for byte.
import { all, unknownReason, type Checker } from "../../checker/index.js";
import {
  ClusterError,
  requireBooted,
  replyOf,
  type CapabilityName,
  type ClusterOptions,
  type Inside,
  type NodeName,
  type Power,
  type Processes,
  type Runtime,
  type StatusSample,
} from "../../cluster/index.js";
import { createRandom } from "../../common/index.js";
import { roughOptions } from "../../nemesis/index.js";
import { quoted } from "../../run/index.js";
import { createSimulatedDriver, type DrivenClient } from "../../cluster/simulation/index.js";
import { ProgramCluster, type Program } from "../cluster/cluster.js";
import { commandText } from "../cluster/command.js";
import type { NodeHooks } from "../cluster/node.js";
import { createDisks, guestProgramOf, NotSimulated, type GuestProgram } from "../guest/index.js";
import { VirtualClock } from "./clock.js";
import { NodeLog } from "./node-log.js";
import { VirtualNode } from "./node.js";
import { StateProbe } from "./state-probe.js";

const sampleEveryMs = 500;
/** A client that finds its node down must not ask again at the same instant. */
const refusalMs = 0.1;
/** Without a trace, a log only explains a crash. */
const logBytes = { traced: 8 * 2 ** 20, untraced: 4_096 };
/** Events and messages. Computing takes no virtual time, so nothing else slows a storm of them down. */
const maxStepsPerSecond = 500_000;
/** Minos hangs if a run outlasts its plan by this much. */
const graceMs = 3_600_000;
/**
 * A synchronous call takes no time, and the others little, so a kill at a fixed time would hardly ever fall into one.
 * Therefore some kills wait for a step of the node's work on its disk. Most take one of the first steps.
 */
const aimedKills = { share: 1 / 3, withinMs: 200, maxSkips: [3, 7, 7, 31] };

export class VirtualCluster extends ProgramCluster<VirtualNode, VirtualClock> {
  readonly processes: Processes = { ...this.signals, kill: async (node) => void (await this.#kill(node)) };
  readonly #guest: GuestProgram;
  readonly #disks = createDisks(this.nodes);
  #originNs = 0;
  #second = { endsNs: 0, stepsBefore: 0 };
  #notSimulated: string | null = null;

  /** Throws ClusterError for a program in another language, and for a fault that is not simulated. */
  constructor(options: ClusterOptions, program: Program) {
    super(options, program, new VirtualClock());
    if (options.plan?.nemesis.faults.some((fault) => "hang_ms" in fault) === true)
      throw new ClusterError("a simulated disk cannot hang", "leave hang_ms out");
    try {
      this.#guest = guestProgramOf(program.command);
    } catch (error) {
      if (!(error instanceof NotSimulated)) throw error;
      throw new ClusterError(`${options.system.name} is not simulated: ${error.message}`, this.#advice);
    }
  }

  override get checker(): Checker {
    if (this.#notSimulated === null) return super.checker;
    const unknown = [{ ...unknownReason("not-simulated", this.#notSimulated), advice: this.#advice }];
    return all(super.checker, { name: "virtual-time", check: () => ({ valid: "unknown", unknown }) });
  }

  get #advice(): string {
    const { workload, command } = this.program;
    const args = `-w ${workload.name} --program ${quoted(this.options.plan?.program ?? commandText(command))}`;
    return `test it in real time: minos maelstrom ${args}${this.nodes.length > 1 ? " --nemesis rough --time-limit 20" : " --node-count 1"}`;
  }

  override boot(signal: AbortSignal) {
    return this.#drive(super.boot(signal));
  }

  override whyUnsupported(name: CapabilityName): string | null {
    return name === "power-cut" ? null : super.whyUnsupported(name);
  }

  readonly power: Power = {
    cut: async (node, { flush }) => {
      const { hasCommitted } = await this.#kill(node);
      if (flush) return { marker: "kept", files: [] };
      this.programOf(node).options.disk.powerCut({ hasCommitted });
      const text = `power cut: what was not synced is lost${hasCommitted ? ", except for names and truncations" : ""}`;
      this.router.journal.note({ what: "disk", node, text });
      return { marker: "lost", files: [] };
    },
  };

  /** `hasCommitted` says whether the journal of the node's file system is up to date at its end. */
  async #kill(node: NodeName): Promise<{ readonly hasCommitted: boolean }> {
    const { share, withinMs, maxSkips } = aimedKills;
    // Drawn by the time, so that nodes which die together all wait or none, and shrinking keeps the draws.
    const random = createRandom(this.options.plan?.seed ?? 0, `kill at ${Math.floor(this.clock.nowNs() / 1e8)}`);
    const isAtStep =
      random.chance(share) &&
      (await this.programOf(node).runToStep(random.integer(0, random.pick(maxSkips)), withinMs));
    if (isAtStep) this.router.journal.note({ what: "disk", node, text: "ends just before a system call on its disk" });
    await this.signals.kill(node);
    return { hasCommitted: isAtStep && random.chance(0.75) };
  }

  async teardown() {
    this.close();
    return { teardownMs: 0, leftBehind: [] };
  }

  readonly #inside: Inside = {
    statusOf: (node) => this.statusOf(node),
    incarnationOf: (node) => this.programOf(node).starts,
    refused: () => [],
    logOf: (node) =>
      this.programOf(node)
        .options.log.lines()
        .map(({ atNs, text }) => `${((atNs - this.#originNs) / 1e9).toFixed(6)} ${text}`),
    trace: () => this.router.journal.text(),
    counts: () => ({
      events: this.clock.queue.done,
      messages: this.router.counts.sent,
      writes: [...this.#disks.values()].reduce((sum, { writes }) => sum + writes, 0),
    }),
  };

  readonly runtime: Runtime = {
    inside: this.#inside,
    nowMs: () => this.clock.nowNs() / 1e6,
    delay: (ms, signal) => this.clock.queue.delay(ms, signal),
    sample: (take) => {
      take(this.nodes.map((node) => this.#sample(node)));
      this.clock.after(sampleEveryMs, () => this.runtime.sample(take));
    },
    idle: () => this.#drive(new Promise<void>((resolve) => void this.clock.after(sampleEveryMs, resolve))),
    begin: () => {
      this.#originNs = this.clock.nowNs();
      return createSimulatedDriver({
        queue: this.clock.queue,
        createClient: (node, thread) => this.#client(node, thread),
      });
    },
    drive: (phases) => this.#drive(phases()),
    decisions: () => [],
  };

  protected createNode(hooks: NodeHooks): VirtualNode {
    const { node } = hooks;
    const disk = requireBooted(this.#disks.get(node), `a disk for ${node}`);
    const asksForState = this.options.plan?.nemesis.options[roughOptions.killsNeedFiles] === true;
    return new VirtualNode({
      ...hooks,
      program: this.#guest,
      clock: this.clock,
      random: createRandom(this.options.plan?.seed ?? 0, `program of ${node}`),
      disk,
      probe: asksForState ? new StateProbe(this.#guest, disk) : null,
      log: new NodeLog(logBytes[this.router.journal.isKept ? "traced" : "untraced"]),
      onNotSimulated: (reason) => this.#giveUp(`${node} needs real time: ${reason}`),
    });
  }

  protected override close(): void {
    super.close();
    for (const node of this.programs.values()) node.halt();
  }

  #giveUp(message: string): void {
    this.#notSimulated ??= message;
    this.end({ type: "error", detail: message, endsRun: true });
  }

  #client(node: NodeName, thread: number): DrivenClient {
    const client = this.messages.clientOf(node, thread);
    return {
      invoke: ({ function: name, key, input }, timeoutMs, events) => {
        // As events, these can fail the run. An error in a promise would be taken for the program's.
        client.invoke({ function: name, key, input, timeoutMs, repeat: null }, events).then(
          (answer) => this.clock.after(answer.outcome === "fail" ? refusalMs : 0, () => events.done(replyOf(answer))),
          (error: unknown) =>
            this.clock.after(0, () => {
              throw error;
            }),
        );
      },
      close: () => client.close(),
    };
  }

  #sample(node: NodeName): StatusSample {
    const unmeasured = { error: null, cpu_time_ms: null, resident_bytes: null };
    return { time_ns: this.clock.nowNs() - this.#originNs, node, status: this.statusOf(node), ...unmeasured };
  }

  #drive<T>(work: Promise<T>): Promise<T> {
    const { queue } = this.clock;
    const { time_limit_ms: loadMs = 0, recovery_bound_ms: recoveryMs = 0 } = this.options.plan ?? {};
    const limitNs = (loadMs + 4 * recoveryMs + graceMs) * 1e6;
    return this.clock.drive(work, () => {
      const steps = queue.done + this.router.counts.sent;
      if (queue.nowNs > limitNs) throw new Error(`the run is not over after ${limitNs / 1e9} simulated seconds`);
      if (queue.nowNs >= this.#second.endsNs) this.#second = { endsNs: queue.nowNs + 1e9, stepsBefore: steps };
      else if (steps - this.#second.stepsBefore > maxStepsPerSecond && this.#notSimulated === null)
        this.#giveUp(
          `the nodes need real time: they hardly wait, and made ${maxStepsPerSecond} messages and other events in one simulated second`,
        );
    });
  }
}
