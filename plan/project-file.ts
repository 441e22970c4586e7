// The *project file* is `minos.yaml` in the working folder. It says once what a project tests, so that its user can type
// a bare `minos hunt`:
//
//   compose: compose.yaml
//   client: python3 minos_client.py
//
// Its fields are those of a plan that are also options of a command. cli/project-defaults.ts makes them the defaults of
// those options, and foreign-plan.ts trusts the code that they name.
import { existsSync } from "node:fs";
import { UsageError } from "../common/index.js";
import { parseYaml, readText, type OptionValues } from "../run/index.js";
import { planFileOf } from "./plan-file.js";

export const projectFile = "minos.yaml";

/** The options that can say which system to test. A client alone tests a system that already runs. */
const optionsOfSystem = ["system", "compose", "kubernetes", "program", "client"] as const;

export const namesSystem = (options: OptionValues): boolean =>
  optionsOfSystem.some((name) => options[name] !== undefined);

/** The options in the project file, or null if the working folder has none. Throws UsageError naming the field. */
export function readProjectFile(): OptionValues | null {
  if (!existsSync(projectFile)) return null;

  const content = parseYaml(readText(projectFile, projectFile), projectFile);
  if (typeof content === "object" && content !== null && "x-minos" in content)
    throw new UsageError(
      `${projectFile} has x-minos, but a file of this name holds the defaults of your commands`,
      "rename it to kubernetes.minos.yaml or compose.minos.yml, and run minos init; " +
        "if the plan.json of a regression or a run names the file, change the name there too",
    );

  const { options, faults, requirements, workloadOptions } = planFileOf(content, projectFile);
  if (faults !== null || Object.keys({ ...requirements, ...workloadOptions }).length > 0)
    throw new UsageError(
      `${projectFile} can hold only fields that are also options of a command`,
      "move faults, requirements and the options of a workload into a file for --plan (docs/plans.md)",
    );

  // Without this check, a file that has lost a line would let each command test the included store, and pass.
  if (!namesSystem(options))
    throw new UsageError(`${projectFile} names no system to test`, "add the field compose, kubernetes or system");
  return options;
}
