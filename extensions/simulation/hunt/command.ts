// The part of `minos hunt` for a system that can be simulated. The runs are simulated in threads, and each
// find is shrunk into a replay file (hunt-case.ts).
import { availableParallelism } from "node:os";
import { folderToResume, isSimulatedHunt, type HuntWork, type Summary } from "../../../campaign/index.js";
import { withWatchdog, type TryRun } from "./guard.js";
import { assertRepeatable, fittedLoad, huntOf, huntRunner, argsOfLoad, type Hunt } from "./hunt.js";
import { givenOptions, isPath, isVirtualBackend, namedSystems, sourceOf } from "../../../plan/index.js";
import { UsageError, parseDuration } from "../../../common/index.js";
import type { ExitCode, SystemChoice } from "../../../run/index.js";
import {
  flagOf,
  folded,
  openHunt,
  optionsForRealNodes,
  optionsFrom,
  performBatch,
  type HuntFlags,
  type HuntOfMode,
  type HuntPreparation,
  type Terminal,
} from "../../../cli/index.js";
import { keepFailures } from "./hunt-case.js";

const defaultBudgetMs = 60_000;
const defaultShrinkMs = 30_000;

export const simulatedHunt: HuntOfMode = {
  async takes(flags) {
    if (flags.resume === undefined) return huntsInSimulation({ ...flags, settings: flags.set });
    return isSimulatedHunt(folderToResume(flags.results, flags.resume, "hunt").folder.header);
  },

  async dryRun(flags) {
    const { seed = 0 } = flags;
    const hunt = await huntOf({ load: loadOf(flags), first_seed: seed });
    const { name } = hunt.planOf(seed).workload;
    return {
      lines: folded(
        "result",
        `The hunt can start in simulation, with the workload ${name} and other faults in each run.`,
      ),
      document: { simulated: true, workloads: [name] },
    };
  },

  // `tryRun` makes a run in a worker thread, which is stopped if the user's program loops forever.
  perform: (flags, terminal) => withWatchdog((tryRun) => performHunt(flags, tryRun, terminal)),
};

/**
 * Whether a hunt uses the simulation for this system. It does if the system can be
 * simulated, unless `on` says otherwise. Rejects as `load` does.
 */
async function huntsInSimulation(choice: SystemChoice): Promise<boolean> {
  const { on = "auto", compose, kubernetes, client } = choice;
  const source = sourceOf(choice);
  if (on !== "auto") return isVirtualBackend(on);
  // Only the source of a Maelstrom program has `drawsLoad`, and its hunts run in virtual time.
  if (source.drawsLoad) return true;
  if ((compose ?? kubernetes ?? client) !== undefined) return false;
  if (!isPath(source.name)) return namedSystems().get(source.name)?.isIncluded === true;

  // A user's module can be simulated if it brings code for simulated nodes, in its field `deterministic`.
  const system = await source.load();
  return system.deterministic !== undefined;
}

async function performHunt(flags: HuntFlags, tryRun: TryRun, terminal: Terminal): Promise<ExitCode> {
  const preparation: HuntPreparation<Hunt> = {
    defaultBudgetMs,
    begin: (firstSeed) => beginSimulated(flags, firstSeed, tryRun),
    async resume(stored) {
      const resumed = await huntOf(stored);
      return { hunt: resumed, build: resumed.system.buildHash };
    },
  };
  const { record, work, hunt, leftMs } = await openHunt(flags, preparation, terminal);

  record.isSetUp({ backends: [hunt.planOf(work.first_seed).on] });

  const shrinkMs = flags.shrinkBudget ?? (work.keep_going ? 0 : defaultShrinkMs);
  const keeping = { record, work, hunt, tryRun, shrinkMs, resultsFolder: flags.results, terminal };
  return performBatch(
    {
      record,
      runner: huntRunner(work, hunt),
      workers: flags.parallel ?? availableParallelism(),
      untilMs: performance.now() + leftMs,
      finish: (summary, signal) => keepFailures(summary, { ...keeping, signal }),
      documentOf: (summary) => ({ replay: firstReplayOf(summary) }),
    },
    terminal,
  );
}

/** The field `replay` of the document of `--json`: the replay file of the first find that has one. */
function firstReplayOf({ results }: Summary) {
  const { kept, report } = results.find((row) => row.kept?.replay !== undefined) ?? {};
  return kept === undefined ? null : { ...kept.replay, report };
}

/** The load of a simulated hunt: what the options fix for all its runs. Throws UsageError. */
function loadOf(flags: HuntFlags): HuntWork["load"] {
  const realOnly = optionsForRealNodes
    .map(flagOf)
    .find((option) => option.name() !== "on" && option.attributeName() in flags);
  if (realOnly !== undefined)
    throw new UsageError(
      `${realOnly.long} works only in a hunt on real nodes, and this hunt is simulated`,
      "add --on local to hunt on real nodes, or leave the option out",
    );

  // `drawsLoad` is set for a Maelstrom program, whose hunt draws the numbers of nodes, clients and keys for each run.
  const { drawsLoad, options } = sourceOf(flags);
  const { system = "store", mutant, set, nodes, concurrency, keys, nemesis, timeLimit } = flags;
  if (!drawsLoad && (nodes ?? concurrency ?? keys ?? nemesis) !== undefined)
    throw new UsageError(
      "in a simulated hunt, --nodes, --concurrency, --keys and --nemesis work only together with --program",
      "leave them out, so that each run chooses its own values, or add --on local to hunt on real nodes",
    );

  const parsed = givenOptions({
    flags: { ...optionsFrom({ mutant, set, nodes, concurrency, keys, nemesis }), system },
    file: null,
  });
  // Maelstrom's tutorials give --time-limit in seconds without a unit, so that is accepted for programs.
  const duration = drawsLoad ? timeLimit?.replace(/^[\d.]+$/, "$&s") : timeLimit;

  return {
    system,
    timeLimitMs: duration === undefined ? undefined : parseDuration(duration, "--time-limit"),
    ratePerS: flags.rate,
    workload: flags.workload,
    consistency: flags.consistency,
    settings: parsed.settings,
    knownBugs: flags.knownBugs,
    ...options,
    nodes: parsed.nodes,
    concurrency: parsed.concurrency,
    keys: parsed.keys,
    nemesis: parsed.nemesis,
  };
}

/**
 * Prepares a new simulated hunt, and checks that its first run is deterministic. If a Maelstrom program is slow to
 * start serving, `fittedLoad` adapts the settings to that, and the hunt is prepared again with them.
 */
async function beginSimulated(flags: HuntFlags, firstSeed: number, tryRun: TryRun) {
  const requested = loadOf(flags);
  const unfitted = await huntOf({ load: requested, first_seed: firstSeed });
  await assertRepeatable(unfitted.planOf(firstSeed), tryRun);
  const load = await fittedLoad(requested, unfitted.system, tryRun);
  const hunt = load === requested ? unfitted : await huntOf({ load, first_seed: firstSeed });
  return {
    hunt,
    keep_going: flags.keepGoing === true,
    load,
    load_words: argsOfLoad(load, "store"),
    build: hunt.system.buildHash,
  };
}
