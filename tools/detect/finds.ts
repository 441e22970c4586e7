// Lists the violations of a hunt, each with the bugs that may have caused it (README.md#what-counts-as-a-find).
import { existsSync, readFileSync } from "node:fs";
import { failuresOf, type Verdict, type Violation } from "../../checker/index.js";
import type { Environment } from "../../run/index.js";
import { runsBelow } from "../yardstick/runs-below.js";
import type { Step } from "./switches.js";

export interface Find {
  readonly run: string;
  readonly fingerprint: string;
  /** The bugs with an earlier wrong step in this run that names the violation's key or object. */
  readonly onObject: readonly string[];
  /** The other bugs with an earlier wrong step in this run. */
  readonly elsewhere: readonly string[];
}

/** The names of keys, such as `k120`, and of modelled objects, such as `stream-3`. */
const namesIn = (text: string): readonly string[] => text.match(/\b(?:k|[a-z]+-)\d+\b/g) ?? [];

/** The witness that notes the name of a Raft group, and then that of the object to which the group belongs. */
const witnessOfGroups = "raft-group";

/** Adds the name of its object to each step that names a Raft group. `steps` must include those of the witnesses. */
export function withObjectsOfGroups(steps: readonly Step[]): readonly Step[] {
  const groupOf = ({ run, details }: Step): string => `${run} ${details.split(" ")[0]}`;
  const witnessed = steps.filter(({ bug }) => bug === witnessOfGroups);
  const objectsByGroup = new Map(witnessed.map((step) => [groupOf(step), step.details.split(" ")[1]]));

  return steps.map((step) => {
    const object = objectsByGroup.get(groupOf(step));
    return object === undefined ? step : { ...step, details: `${step.details} ${object}` };
  });
}

/** `steps` are the wrong steps of the violation's run, whose clock has started at the Unix time `zeroMs`. */
export function suspectsOf(
  { key, message, hints = [], timeNs }: Pick<Violation, "key" | "message" | "hints" | "timeNs">,
  steps: readonly Step[],
  zeroMs: number,
): Pick<Find, "onObject" | "elsewhere"> {
  // A hint may name the files of any object.
  const facts = hints.reduce((text, hint) => text.replace(hint, ""), message);
  const names = namesIn(`${JSON.stringify(key)} ${facts}`);
  const earlier = steps.filter(({ afterMs }) => afterMs <= zeroMs + (timeNs ?? Infinity) / 1e6);
  const bugsIn = (some: readonly Step[]): string[] => [...new Set(some.map(({ bug }) => bug))].toSorted();

  const onObject = bugsIn(earlier.filter(({ details }) => namesIn(details).some((name) => names.includes(name))));
  return { onObject, elsewhere: bugsIn(earlier).filter((bug) => !onObject.includes(bug)) };
}

export function findsBelow(folder: string, wrongSteps: readonly Step[]): readonly Find[] {
  const finds = [...runsBelow(folder)].flatMap((directory) => {
    if (!existsSync(directory.verdictFile)) return [];

    const run = directory.path.split("/").slice(-2).join("/");
    const steps = wrongSteps.filter((step) => step.run === run);
    const verdict = JSON.parse(readFileSync(directory.verdictFile, "utf8")) as Verdict;
    const environment = JSON.parse(readFileSync(directory.environmentFile, "utf8")) as Environment;

    return failuresOf(verdict).map((violation) => ({
      run,
      fingerprint: violation.fingerprint,
      ...suspectsOf(violation, steps, environment.clock_zero_unix_ms ?? Infinity),
    }));
  });
  return [...new Map(finds.map((find) => [JSON.stringify(find), find])).values()];
}
