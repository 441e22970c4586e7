// Runs the programs that make the two promises of job systems, under a short list of faults.
import { lenientPlan } from "../testing/minos.js";
import { onLocalNode, projectOf } from "./project.js";

const faultsByName = {
  hold: { kind: "outside-service", how: "hold", for_ms: 2_000 },
  lose: { kind: "outside-service", how: "lose-answer", for_ms: 600 },
  kill: { kind: "kill", for_ms: 800 },
  pause: { kind: "pause", for_ms: 1_500 },
};
export type FaultName = keyof typeof faultsByName;

/** Returns the class of the first violation, or else the first reason why the run is unknown, or else "valid". */
export async function outcomeOf(
  program: string,
  names: readonly FaultName[],
  environment: Readonly<Record<string, string>>,
): Promise<string> {
  const faults = names.map((name, index) => ({
    ...faultsByName[name],
    target: { by: "all" },
    glitch: true,
    at_ms: 1_500 + 4_500 * index,
  }));
  const options = `--time-limit ${Math.max(2_000, 4_500 * names.length)}ms --rate 40 --recovery-bound 4s`;

  const project = projectOf("local");
  const plan = faults.length === 0 ? [...lenientPlan({}), "--nemesis", "none"] : lenientPlan({ faults });
  const { code, err } = await project.minos([...onLocalNode("run", program, options), ...plan], environment);
  if (code === 0) return "valid";
  if (code !== 1 && code !== 2) return err;

  const { violations, unknown } = project.verdict();
  return violations[0]?.class ?? unknown[0]?.message ?? err;
}
