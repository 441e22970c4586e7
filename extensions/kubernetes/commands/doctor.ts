// What `minos doctor` checks for manifests, and for a context of the kubeconfig.
import { Option } from "commander";
import { findingsOfProbes, joinRepeated, type DoctorFlags, type Register, type Show } from "../../../cli/index.js";
import { kubernetesChecks, namedContext } from "../index.js";

export const addToDoctor: Register = (command) => {
  command
    .addOption(
      new Option("--kubernetes <path>", "Check what these manifests need.")
        .argParser(joinRepeated)
        .conflicts("compose"),
    )
    .addOption(new Option("--context <name>", "Check your rights in this context of Kubernetes.").conflicts("compose"));
};

/** Each check builds on the ones before it, so the first failure ends them. */
export async function checkKubernetes({ kubernetes, allow }: DoctorFlags, show: Show): Promise<void> {
  const { findingOf } = await import("../../../docker/index.js");
  const options = kubernetes === undefined ? undefined : { manifests: kubernetes.split(","), allow: allow?.split(",") };

  for (const [name, check] of Object.entries(await kubernetesChecks(namedContext(), options))) {
    const works = show(findingsOfProbes("kubernetes", { [name]: await findingOf(check) }, false));
    if (!works) return;
  }
}
