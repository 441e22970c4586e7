// The `SystemSource` for `--program`, which tells plans, replays and campaigns where the system under test comes from.
// Most of its fields follow from the options alone, so only `load` imports the code that runs a program.
import { sep } from "node:path";
import { plural, UsageError } from "../../common/index.js";
import { quoted, type SystemChoice, type SystemSource } from "../../run/index.js";

/**
 * Returns the source for the user's `choice` of a system, or null if that choice has no `--program`. If it has one,
 * `choice.system` does not name a built-in system, and holds only the name of the program's file.
 */
export function programSource(choice: SystemChoice): SystemSource | null {
  const { program, system = "", on } = choice;
  if (program === undefined) return null;

  const workload = typeof choice.workload === "object" ? choice.workload.name : choice.workload;
  return {
    name: program,
    options: { program },
    implied: on === "simulation" ? ["system"] : ["system", "on"],
    async load() {
      const hint = "leave out one of these two options";
      const filesOption = (["compose", "kubernetes"] as const).find((option) => choice[option] !== undefined);
      if (filesOption !== undefined)
        throw new UsageError(
          `--program cannot be combined with --${filesOption}, because Minos starts the program's nodes itself`,
          hint,
        );
      if (choice.client !== undefined)
        throw new UsageError(
          "--program cannot be combined with --client, because Minos brings its own clients for Maelstrom's protocol",
          hint,
        );
      return (await import("./parts.js")).systemOf(program, workload, choice);
    },
    // `build` is what another thread needs to load the same system. That includes the workload, because `systemOf`
    // creates a system for one workload. The settings are left out, because each plan carries its own.
    build: { program, workload },
    bringsNames: true,
    commands: [program],
    paths: {},
    relocate: (root) => ({ program: program.replaceAll(`${root}${sep}`, "./") }),
    needs: [],
    file: /\.m?[jt]s$/.test(system) ? system : undefined,
    describe: (plan) => `${plan.workload.name} on ${plan.on}: ${plural(plan.nodes, "node")} of ${plan.system},`,
    hasStatus: false,
    tracesMessages: true,
    needsOwnProcess: true,
    watchdog: {
      advice(plan) {
        // A program that is written for a single node would fail on the default of five. So the command for such a
        // program keeps the single node.
        const options = plan.nodes > 1 ? "--nemesis rough --time-limit 20" : "--nodes 1";
        return `test it in real time: minos maelstrom -w ${plan.workload.name} --program ${quoted(program)} ${options}`;
      },
      load: async () => (await import("./parts.js")).watchdog,
    },
    shrinkPasses: "black-box",
    drawsLoad: true,
    isEditedInPlace: true,
  };
}
