// The `SystemSource` (`run/prepare/source.ts`) for `--compose FILE`. The services of the file are the nodes.
import { compose, composeInputs, composeName, imageIdOf, isolatesRuns } from "./index.js";
import { yamlFileIn, type SignOfProject } from "../../plan/index.js";
import { quoted, type SystemChoice, type SystemSource } from "../../run/index.js";
import { composeAdvice } from "./advice.js";
import { composeFileIn } from "./file/files.js";
import { deployedSource, roleOptionsOf } from "./deployed-source.js";

/** Finds the compose file of a folder, whatever its name, or else the roles of one. */
export function signOfCompose(folder: string): SignOfProject | undefined {
  const path = composeFileIn(folder) ?? yamlFileIn(folder, /^services:/m);
  if (path !== undefined) return { path, advice: `to test that system, run \`minos init --compose ${quoted(path)}\`` };

  const roles = yamlFileIn(folder, /^x-minos:/m);
  return roles === undefined ? undefined : { path: roles, advice: "to test your system, run `minos init`" };
}

/** Returns null unless the choice names a compose file, or several with commas between them. */
export function composeSource(choice: SystemChoice): SystemSource | null {
  const { compose: file } = choice;
  if (file === undefined) return null;

  const project = { file: file.split(","), profiles: choice.profile?.split(",") };

  return {
    ...deployedSource(choice, {
      option: composeName,
      paths: project.file,
      whyNoOtherBackend: "the services of a compose file always run in their containers",
      build: (options) => compose({ ...options, ...project }),
      needs: [`the compose file ${file}`],
      advice: composeAdvice,
    }),
    inputs: () => composeInputs({ ...roleOptionsOf(choice), ...project }),
    imageIdOf,
    isolatesRuns: () => isolatesRuns({ ...roleOptionsOf(choice), ...project }),
    needsDockerFor: "a compose file",
  };
}
