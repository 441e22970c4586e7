// The backend `simulation` for programs: unchanged JavaScript or TypeScript programs run as guests in this process
// (extensions/maelstrom/guest/), on a virtual clock. Nothing here reads a real clock, so the same plan and the same program give
// the same history, byte for byte.
//
// `ProgramCluster` carries the messages, as it does for real processes. This subclass adds the nodes, their disks,
// power cuts, and the runtime that lets a run wait in virtual time. If a program needs what is not simulated, the
// verdict is unknown.
import { all, unknownReason, type Checker } from "../../../checker/index.js";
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
} from "../../../cluster/index.js";
import { createRandom } from "../../../common/index.js";
import { roughOptions } from "../rough/rounds.js";
import { quoted } from "../../../run/index.js";
import { createSimulatedDriver, notSimulated, storeSimulation, type DrivenClient } from "../../simulation/index.js";
import { ProgramCluster, type Program } from "../cluster/cluster.js";
import { commandText } from "../cluster/command.js";
import type { NodeHooks } from "../cluster/node.js";
import { createDisks, guestProgramOf, NotSimulated, type GuestProgram } from "../guest/index.js";
import { VirtualClock } from "./clock.js";
import { NodeLog } from "./node-log.js";
import { VirtualNode } from "./node.js";
import { StateProbe } from "./state-probe.js";

/** How often the status of the nodes is recorded, in virtual time. */
const sampleEveryMs = 500;
/** The delay of a request that fails. A client that finds its node down must not ask again at the same instant. */
const refusalMs = 0.1;
/** How much of each node's log is kept. Without a trace, a log only serves to explain a crash. */
const logBytes = { traced: 8 * 2 ** 20, untraced: 4_096 };
/**
 * The most events and messages in a simulated second, beyond which the verdict is unknown. Computing takes no virtual
 * time, so without this limit, nodes that never wait could keep the run from ending.
 */
const maxStepsPerSecond = 500_000;
/** If a run outlasts its plan by this much virtual time, Minos itself is taken to hang. */
const graceMs = 3_600_000;
/**
 * Work on a simulated disk takes little or no time, so a kill at a fixed time would hardly ever interrupt it. Therefore
 * this `share` of the kills is "aimed": it waits up to `withinMs`, and hits just before a system call on the disk. An
 * aimed kill first lets some calls pass. Their number is drawn from 0 to a limit, which is itself drawn from
 * `maxSkips`, so most kills hit one of the first few calls.
 */
const aimedKills = { share: 1 / 3, withinMs: 200, maxSkips: [3, 7, 7, 31] };
/**
 * The chance that the file system's journal has just committed when an aimed kill hits. A power cut at that moment
 * keeps the names and the truncations of files, but not their unsynced data (guest/files/disk.ts).
 */
const committedShare = 0.75;

export class VirtualCluster extends ProgramCluster<VirtualNode, VirtualClock> {
  readonly processes: Processes = {
    ...this.signals,
    kill: async (node) => {
      await this.#kill(node);
    },
  };
  readonly #guest: GuestProgram;
  readonly #disks = createDisks(this.nodes);
  /** When the load began. */
  #originNs = 0;
  /** The current simulated second: when it ends, and the number of events and messages before it began. */
  #second = { endsNs: 0, stepsBefore: 0 };
  /** Why the run needs real time, once that is known. */
  #notSimulated: string | null = null;

  /** Throws ClusterError for a program in another language. */
  constructor(options: ClusterOptions, program: Program) {
    super(options, program, new VirtualClock());
    try {
      this.#guest = guestProgramOf(program.command);
    } catch (error) {
      if (!(error instanceof NotSimulated)) throw error;
      throw new ClusterError(`${options.system.name} cannot be simulated: ${error.message}`, this.#advice);
    }
  }

  override get checker(): Checker {
    if (this.#notSimulated === null) return super.checker;
    const unknown = [{ ...unknownReason(notSimulated.name, this.#notSimulated), advice: this.#advice }];
    return all(super.checker, { name: "virtual-time", check: () => ({ valid: "unknown", unknown }) });
  }

  get #advice(): string {
    const { workload, command } = this.program;
    const args = `-w ${workload.name} --program ${quoted(this.options.plan?.program ?? commandText(command))}`;
    const sizeArgs = this.nodes.length > 1 ? "--nemesis rough --time-limit 20" : "--nodes 1";
    return `test it in real time: minos maelstrom ${args} ${sizeArgs}`;
  }

  override boot(signal: AbortSignal) {
    return this.#drive(super.boot(signal));
  }

  override whyUnsupported(name: CapabilityName): string | null {
    if (name === "disk-hang") return "a simulated disk cannot hang, so remove the field hang_ms from the fault";
    return name === "power-cut" ? null : super.whyUnsupported(name);
  }

  readonly power: Power = {
    cut: async (node, { flush = false } = {}) => {
      const { hasCommitted } = await this.#kill(node);
      if (flush) return { marker: "kept", files: [] };

      this.programOf(node).options.disk.powerCut({ hasCommitted });
      const exception = hasCommitted ? ", except for names and truncations" : "";
      const text = `power cut: what was not synced is lost${exception}`;
      this.router.journal.note({ what: "disk", node, text });
      return { marker: "lost", files: [] };
    },
  };

  /** Kills a node. `hasCommitted` says whether the journal of the node's file system is up to date at that moment. */
  async #kill(node: NodeName): Promise<{ readonly hasCommitted: boolean }> {
    const { share, withinMs, maxSkips } = aimedKills;
    // The draws depend only on the seed and the time, in steps of 100 ms. So of nodes that are killed together, either
    // all kills are aimed or none is. The draws also stay the same if shrinking removes an earlier fault.
    const random = createRandom(this.options.plan?.seed ?? 0, `kill at ${Math.floor(this.clock.nowNs() / 1e8)}`);
    // Whether the kill was aimed, and has hit just before a system call on the disk.
    const isAtStep =
      random.chance(share) &&
      (await this.programOf(node).runToStep(random.integer(0, random.pick(maxSkips)), withinMs));
    if (isAtStep) this.router.journal.note({ what: "disk", node, text: "ends just before a system call on its disk" });

    await this.signals.kill(node);
    return { hasCommitted: isAtStep && random.chance(committedShare) };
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
    store: (run) => storeSimulation(this.#inside, this.router.journal.text(), run),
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
    const asksForState = this.options.scheduleOptions?.[roughOptions.killsNeedFiles] === true;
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

  /** Ends the run because it needs real time. */
  #giveUp(message: string): void {
    this.#notSimulated ??= message;
    this.end({ type: "error", detail: message, endsRun: true });
  }

  #client(node: NodeName, thread: number): DrivenClient {
    const client = this.messages.clientOf(node, thread);
    return {
      invoke: ({ function: name, key, input }, timeoutMs, events) => {
        // The answer is passed on in an event of the clock, where an error of Minos fails the run. Thrown in a promise,
        // that error could be taken for an unhandled rejection of the program.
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

  /** Lets virtual time pass until `work` has settled. Enforces `graceMs` and `maxStepsPerSecond` meanwhile. */
  #drive<T>(work: Promise<T>): Promise<T> {
    const { queue } = this.clock;
    const { time_limit_ms: loadMs = 0, recovery_bound_ms: recoveryMs = 0 } = this.options.plan ?? {};
    const limitNs = (loadMs + 4 * recoveryMs + graceMs) * 1e6;
    return this.clock.drive(work, () => {
      const steps = queue.done + this.router.counts.sent;
      if (queue.nowNs > limitNs) throw new Error(`the run is not over after ${limitNs / 1e9} simulated seconds`);

      if (queue.nowNs >= this.#second.endsNs) {
        this.#second = { endsNs: queue.nowNs + 1e9, stepsBefore: steps };
      } else if (steps - this.#second.stepsBefore > maxStepsPerSecond && this.#notSimulated === null) {
        this.#giveUp(
          `the nodes need real time: they hardly wait, and made ${maxStepsPerSecond} messages and other events in one simulated second`,
        );
      }
    });
  }
}
