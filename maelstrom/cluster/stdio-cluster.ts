// Programs as processes, on the real clock.
import { join, resolve } from "node:path";
import type { CapabilityName, ClusterOptions, Processes } from "../../cluster/index.js";
import { writeAtomically } from "../../common/index.js";
import { RunProcesses } from "../../cluster/local/index.js";
import { RealClock } from "./clock.js";
import { ProgramCluster, type Program } from "./cluster.js";
import { isWindows } from "./command.js";
import { NodeProgram } from "./node-program.js";
import type { NodeHooks } from "./node.js";

const killMs = 5_000;

export class StdioCluster extends ProgramCluster<NodeProgram, RealClock> {
  #registration: RunProcesses | null = null;

  constructor(options: ClusterOptions, program: Program) {
    super(options, program, new RealClock());
  }

  readonly processes: Processes = { ...this.signals, pids: async (node) => this.programOf(node).pids };

  override whyUnsupported(name: CapabilityName): string | null {
    if (name === "power-cut") return "only simulated files can lose what was not synced; use --on simulation";
    return isWindows && (name === "pause" || name === "terminate")
      ? "Windows has no such signal"
      : super.whyUnsupported(name);
  }

  async teardown() {
    const beganMs = performance.now();
    const programs = [...this.programs];
    this.close();
    const ended = await Promise.all(programs.map(([, program]) => program.destroy(killMs)));
    this.programs.clear();
    this.clock.stop();
    const unended = programs.flatMap(([node], at) => (ended[at] === true ? [] : [`the process of ${node}`]));
    const leftBehind = (await this.#registration?.end()) ?? unended;
    if (programs.length > 0)
      writeAtomically(join(this.options.directory, "trace.jsonl"), this.router.journal.text(), { durable: false });
    return { teardownMs: performance.now() - beganMs, leftBehind };
  }

  protected createNode(hooks: NodeHooks): NodeProgram {
    const directory = resolve(this.options.directory);
    // Windows ends the programs with Minos. Elsewhere `minos clean` must find them after a kill.
    if (!isWindows) this.#registration ??= new RunProcesses(this.options.runId, directory);
    return new NodeProgram({
      ...hooks,
      command: this.program.command,
      directory: join(directory, "nodes", hooks.node),
      place: this.nodes.indexOf(hooks.node) + 1,
      processes: this.#registration,
    });
  }
}
