// The `SystemSource` (`run/prepare/source.ts`) for `--compose FILE`. The services of the file are the nodes.
import { compose, composeInputs, composeName, isolatesRuns } from "./index.js";
import type { SystemChoice, SystemSource } from "../../run/index.js";
import { composeAdvice } from "./advice.js";
import { deployedSource, roleOptionsOf } from "./deployed-source.js";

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
    isolatesRuns: () => isolatesRuns({ ...roleOptionsOf(choice), ...project }),
    needsDockerFor: "a compose file",
  };
}
