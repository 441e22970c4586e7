// Makes a regression of each confirmed find, and checks that each fix turns only the regressions of its own flaw green.
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { Application } from "./flaws.js";
import { commandsIn, type withWindow } from "./hunts.js";
import { flawsShownBy } from "./score.js";

interface Regression {
  readonly name: string;
  readonly flaws: readonly string[];
}

interface CiDocument {
  readonly checks?: readonly { readonly name: string; readonly outcome: string }[];
}

/** The correct application, the one with all flaws, and one with each single fix. */
function versionsOf({ flaws }: Application): ReadonlyMap<string, readonly string[]> {
  const all = flaws.map(({ name }) => name);
  const versions = new Map([["none", all]]);

  for (const { name, other_fix: otherFix } of flaws) {
    const others = all.filter((other) => other !== name);
    versions.set(name, others);
    if (otherFix !== undefined) versions.set(`${name}, by ${otherFix}`, [...others, otherFix]);
  }
  return versions.set("all", []);
}

export const headOfFixes = ["application", "fixed flaw", "regressions", "green", "wrong outcomes", "minos ci, s"];

/** Returns a row for each run of `minos ci`. */
export function checkFixes(
  application: Application,
  finds: readonly ReturnType<typeof withWindow>[],
  { folder, repeats }: { readonly folder: string; readonly repeats: number },
): readonly (readonly string[])[] {
  const regressionsFolder = join(folder, "regressions");
  const folders = ["--regressions", regressionsFolder, "--results", join(folder, "ci")];
  const versions = versionsOf(application);
  rmSync(regressionsFolder, { recursive: true, force: true });

  const flawed = commandsIn(application, versions.get("none") ?? []);
  const regressions = finds.flatMap((find, index): readonly Regression[] => {
    const { directory = "", number_in_run: number } = find;
    const flaws = flawsShownBy(find, application.flaws);
    const name = [`find-${index + 1}`, ...flaws.slice(0, 1)].join("-");
    const choice = number === undefined ? [] : ["--find", String(number)];
    const exitCode = flawed.run("ci", "add", directory, ...choice, "--allow-code", "--name", name, ...folders);
    return exitCode === 0 ? [{ name, flaws }] : [];
  });
  const count = `${regressions.length} of ${finds.length} finds`;
  if (regressions.length === 0) return [[application.name, "–", count, "–", "–", "–"]];

  function runCi(fix: string, switchedOn: readonly string[]): readonly string[] {
    const beganMs = performance.now();
    const { checks = [] } = commandsIn(application, switchedOn).json("ci", ...folders).document as CiDocument;
    const tookS = Math.round((performance.now() - beganMs) / 1000);

    const outcomeOf = ({ name }: Regression): string =>
      checks.find((check) => check.name === name)?.outcome ?? "missing";
    // A regression that shows no known flaw is expected to fail for as long as any flaw is on.
    const hasItsFlaw = ({ flaws }: Regression): boolean =>
      switchedOn.some((name) => flaws.length === 0 || flaws.includes(name));

    const green = regressions.filter((regression) => outcomeOf(regression) === "passed");
    const wrong = regressions
      .filter((regression) => outcomeOf(regression) !== (hasItsFlaw(regression) ? "violated" : "passed"))
      .map((regression) => `${regression.name}: ${outcomeOf(regression)}`);
    return [application.name, fix, count, String(green.length), wrong.join(", ") || "none", String(tookS)];
  }

  return [...versions].flatMap(([fix, switchedOn]) => Array.from({ length: repeats }, () => runCi(fix, switchedOn)));
}
