// The `SystemSource` for `--program`, which tells plans, replays and campaigns where the system under test comes from.
// Most questions can be answered from the options alone, so only `load` imports the code that runs a program.
import { sep } from "node:path";
import { plural, UsageError } from "../common/index.js";
import type { SystemChoice, SystemSource } from "../plan/index.js";
import { quoted } from "../run/index.js";

/**
 * Returns null unless the choice names a program. In that case `choice.system` is only the name of the program's file.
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
      const hint = "leave one of the two out";
      if (choice.compose !== undefined)
        throw new UsageError("--compose: Minos starts the nodes of --program itself", hint);
      if (choice.client !== undefined)
        throw new UsageError("--client: the clients of --program speak Maelstrom's protocol", hint);
      return (await import("./parts.js")).systemOf(program, workload, choice);
    },
    // The workload is a part of the build because it decides which messages the program gets. Settings come with each
    // plan.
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
    watchdog: {
      advice(plan) {
        // The default of five nodes would accuse a program that is written for one.
        const options = plan.nodes > 1 ? "--nemesis rough --time-limit 20" : "--node-count 1";
        return `test it in real time: minos maelstrom -w ${plan.workload.name} --program ${quoted(program)} ${options}`;
      },
    },
    shrinkPasses: "black-box",
    drawsLoad: true,
    isEditedInPlace: true,
  };
}
