// Runs Minos in an application, and reads the confirmed finds of its hunts.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Summary } from "../../campaign/index.js";
import { packageInfo } from "../../common/index.js";
import { matrixIn } from "../../extensions/applications/cells/events.js";
import { readJsonLines, textSourceOf } from "../../history/index.js";
import { runDirectoryAt } from "../../run/index.js";
import { Commands } from "../finds/commands.js";
import type { Application } from "./flaws.js";
import type { ConfirmedFind } from "./score.js";

type Find = NonNullable<Summary["finds"]>[number];

export interface Hunt {
  readonly exitCode: number | null;
  readonly finds: readonly Find[];
}

/** The flaws go into the environment and not into `--set`, so that no regression stores them, and a fix is like one of the code. */
export const commandsIn = ({ folder }: Application, switchedOn: readonly string[]): Commands =>
  new Commands(packageInfo().root, { args: [], cwd: folder, environment: { FLAWS: switchedOn.join("+") || "none" } });

/** Each hunt has a results folder of its own, so that it remembers nothing of another. A finished hunt is not repeated. */
export function hunt(minos: Commands, budget: string, results: string): Hunt {
  const file = join(results, "hunt.json");

  if (!existsSync(file)) {
    mkdirSync(results, { recursive: true });
    const { exitCode, document } = minos.json("hunt", "--budget", budget, "--results", results);
    const { finds } = document as Partial<Summary>;
    if (finds == null) throw new Error(`the hunt in ${results} has failed: ${JSON.stringify(document)}`);
    writeFileSync(file, JSON.stringify({ exitCode, finds } satisfies Hunt));
  }
  return JSON.parse(readFileSync(file, "utf8")) as Hunt;
}

/** The window of a find of cells is in the history of its run. Any other find has at most a site. */
export function withWindow(find: Find): Find & ConfirmedFind {
  const { directory, site } = find;
  if (directory === undefined || site === undefined) return { ...find, window: [] };

  const history = readJsonLines(textSourceOf(readFileSync(runDirectoryAt(directory).historyFile)));
  const ofCells = matrixIn(history.events)?.finds.find((candidate) => candidate.site === site);
  return { ...find, window: ofCells?.window ?? [{ kind: site }] };
}
