// What `minos hunt` does with a violation: it shrinks the run, and keeps it as a replay file.
import { basename, join, resolve } from "node:path";
import {
  measureVariations,
  needsGuard,
  notRepeatable,
  replayOf,
  rerunOfReplay,
  shrinkSimulation,
  type HuntWork,
  type ShrinkOptions,
  type TryRun,
} from "../../campaign/index.js";
import { allowingCode, knownBadOf, simulateAndJudge, sourceOf, type JudgedSimulation } from "../../plan/index.js";
import { makeResultsFolder, quoted, silentObserver, writeJson, type SimulatedRun } from "../../run/index.js";
import { fromHere, runReplay } from "../perform-run.js";
import type { Terminal } from "../terminal.js";
import { faultSpans } from "../../checker/index.js";
import { callText } from "../explanation-text.js";
import { visible } from "../visible.js";

/** A `limitMs` of 0 shrinks nothing. */
interface Found extends Omit<ShrinkOptions, "onProgress"> {
  readonly load: HuntWork["load"];
  readonly tryRun: TryRun;
  readonly resultsFolder: string;
}

const sizeOf = ({ run, verdict }: JudgedSimulation) => ({ faults: run.faults, operations: verdict.counts.operations });

/** Returns the field `replay` of the document of `--json`. */
export async function keepCase(found: Found, terminal: Terminal) {
  const { plan, system, load, limitMs, resultsFolder } = found;
  const { isEditedInPlace } = sourceOf(plan);
  const whole = await simulateAndJudge(plan, system);
  if (needsGuard(plan) && whole.verdict.valid !== false) {
    const { message, hint } = notRepeatable(plan);
    terminal.err(`no replay file, because ${message}; ${hint}`);
    return null;
  }
  const hunted = limitMs > 0 ? await smaller(whole, found, terminal) : whole;
  const folder = join(resolve(resultsFolder), "hunt");
  makeResultsFolder(folder);
  // A user's own patch is named by its path.
  const subject = isEditedInPlace ? `${plan.system}-${plan.workload.name}` : knownBadOf(plan);
  const file = join(folder, `seed-${plan.seed}${subject === null ? "" : `-${basename(subject, ".json")}`}.replay.json`);
  const kept = { file, summary: hunted.verdict.summary, found: sizeOf(whole), shrunk: sizeOf(hunted) };
  if (!isEditedInPlace) {
    writeJson(file, replayOf(hunted));
    terminal.out(hunted.verdict.summary);
    terminal.out(`rerun    ${rerunOfReplay(file, hunted.plan)}`);
    return kept;
  }
  const variations = await measureVariations(hunted.plan, found.tryRun, limitMs / 3);
  writeJson(file, { ...replayOf(hunted), hunt: load, variations });
  const path = fromHere(file);
  const { report } = await runReplay(path, { plan: hunted.plan, system, resultsFolder, observer: silentObserver });
  for (const line of ["", ...caseLines(hunted.run), hunted.verdict.summary, ""]) terminal.out(line);
  terminal.out(`report   ${fromHere(report)}`);
  terminal.out(`rerun    ${rerunOfReplay(path, plan)}`);
  terminal.out(`keep it  ${allowingCode(`minos ci add ${quoted(path)}`, plan)}`);
  return { ...kept, report, variations };
}

async function smaller(whole: JudgedSimulation, found: Found, terminal: Terminal): Promise<JudgedSimulation> {
  const shrunk = await shrinkSimulation({
    ...found,
    keepsNodes: found.load.nodes !== undefined,
    onProgress: ({ tried, faults, operations }) =>
      terminal.status(`shrinking: ${tried} tried, ${faults} faults, ${operations} operations`),
  });
  terminal.status("");
  if (shrunk === null) return whole;
  const before = sizeOf(whole);
  const after = sizeOf(shrunk.hunted);
  terminal.out(
    `shrunk from ${before.faults} faults and ${before.operations} operations to ` +
      `${after.faults} and ${after.operations} in ${(shrunk.elapsedMs / 1000).toFixed(1)} s, ${shrunk.tried} tried`,
  );
  if (shrunk.isOutOfTime)
    terminal.err(
      `the time for shrinking ran out; for a smaller case, hunt with --seed ${found.plan.seed} and a longer --shrink-time`,
    );
  if (shrunk.unjudged !== null) terminal.out(`unknown  a smaller run has no verdict: ${shrunk.unjudged}`);
  return shrunk.hunted;
}

/** A longer run needs the report. */
const maxLines = 24;

const seconds = (ns: number | null): string => (ns === null ? "…" : (ns / 1e9).toFixed(3)).padStart(6);

/** The operations and faults of a shrunk run, in the order of their starts. */
function caseLines({ events, history }: Pick<SimulatedRun, "events" | "history">): readonly string[] {
  const ends = new Map(faultSpans(events).map(({ fault, healRequested }) => [fault, healRequested]));
  const faults = events.flatMap((event) =>
    event.type === "fault" && event.words !== undefined
      ? { fromNs: event.time, toNs: ends.get(event.fault) ?? null, text: `fault: ${event.words.begins}` }
      : [],
  );
  const operations = history.operationList().map((operation) => {
    const { callNs, returnNs, node, key } = operation;
    const where = key === null ? node : `${node}, key ${JSON.stringify(key)}`;
    return { fromNs: callNs, toNs: returnNs, text: `${where}: ${callText(operation)}` };
  });
  const all = [...faults, ...operations].toSorted((one, other) => one.fromNs - other.fromNs);
  if (all.length > maxLines) return [];
  return all.map(({ fromNs, toNs, text }) => `  ${seconds(fromNs)} to ${seconds(toNs)} s  ${visible(text)}`);
}
