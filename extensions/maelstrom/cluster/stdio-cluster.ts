// The backend `stdio`: each node of a program is a real process, and time is real. `ProgramCluster` does most of the
// work. This subclass creates the processes, ends them at the teardown, and writes the trace of messages to the run's
// folder.
import { join, resolve } from "node:path";
import type { CapabilityName, ClusterOptions, Processes } from "../../../cluster/index.js";
import { writeAtomically } from "../../../common/index.js";
import { RunProcesses } from "../../../cluster/local/index.js";
import { RealClock } from "./clock.js";
import { ProgramCluster, type Program } from "./cluster.js";
import { isWindows } from "./command.js";
import { NodeProgram } from "./node-program.js";
import type { NodeHooks } from "./node.js";

/** How long the teardown waits for a killed program to end. */
const killMs = 5_000;

export class StdioCluster extends ProgramCluster<NodeProgram, RealClock> {
  /** Records the processes of this run, so that they can be found later. Null on Windows, and before the first node. */
  #registration: RunProcesses | null = null;

  constructor(options: ClusterOptions, program: Program) {
    super(options, program, new RealClock());
  }

  readonly processes: Processes = { ...this.signals, pids: async (node) => this.programOf(node).pids };

  override whyUnsupported(name: CapabilityName): string | null {
    if (name === "power-cut") return "only simulated files can lose what was not synced; use --on simulation";
    if (isWindows && (name === "pause" || name === "terminate")) return "Windows has no such signal";
    return super.whyUnsupported(name);
  }

  async teardown() {
    const beganMs = performance.now();
    const programs = [...this.programs];
    this.close();
    const ended = await Promise.all(programs.map(([, program]) => program.destroy(killMs)));
    this.programs.clear();
    this.clock.stop();

    const unended = programs.filter((_, index) => ended[index] !== true).map(([node]) => `the process of ${node}`);
    const leftBehind = (await this.#registration?.end()) ?? unended;

    if (programs.length > 0)
      writeAtomically(join(this.options.directory, "trace.jsonl"), this.router.journal.text(), { durable: false });
    return { teardownMs: performance.now() - beganMs, leftBehind };
  }

  protected createNode(hooks: NodeHooks): NodeProgram {
    const directory = resolve(this.options.directory);
    // Windows ends the programs together with Minos. Elsewhere, `minos clean` must find them if Minos is killed.
    if (!isWindows) this.#registration ??= new RunProcesses(this.options.runId, directory);

    return new NodeProgram({
      ...hooks,
      command: this.program.command,
      directory: join(directory, "nodes", hooks.node),
      position: this.nodes.indexOf(hooks.node) + 1,
      processes: this.#registration,
    });
  }
}
