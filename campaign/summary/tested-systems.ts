// Names the systems of a campaign or a hunt by its header, so that a merge on another machine can name them too.
import { systemLabelOf, withBug } from "../../plan/index.js";
import { optionNamed } from "../../run/index.js";
import type { Header } from "../record/header.js";

const fieldsOfSystem = ["system", "compose", "kubernetes", "program", "client", "system_version", "settings"] as const;

/** The fields that choose a system. The options of the command line (`words`) override those of the plan. */
function choiceOf(plan: Readonly<Record<string, unknown>>, words: Readonly<Record<string, string>> = {}) {
  const entries = fieldsOfSystem.flatMap((field) => {
    const word = optionNamed(field).flag.replaceAll(/-(.)/g, (_, letter: string) => letter.toUpperCase());
    const values = [plan[field], words[word]].filter((value) => typeof value === "string");
    // `--set` adds to the settings of the plan.
    const value = field === "settings" ? [...new Set(values)].join() : values.at(-1);
    return value ? [[field, value] as const] : [];
  });
  const choice = Object.fromEntries(entries);

  // `--mutant` is short for the setting `bug`.
  const { mutant } = words;
  return mutant === undefined ? choice : { ...choice, settings: withBug(choice["settings"] ?? "", mutant) };
}

/** Each system once, with the version and the settings that all of its runs share. */
export function systemsOf({ work }: Header): readonly string[] {
  const plans = work.kind === "hunt" ? [work.load] : work.plans;
  return [...new Set(plans.map((plan) => systemLabelOf(choiceOf(plan, work.words))))];
}
