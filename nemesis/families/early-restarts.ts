// The family whose restart comes before the first success of some functions (run/execute/load/withheld-calls.ts).
//
// In Kafka 4.4.0, a share group lost records at an orderly restart, but only until its first acknowledgement. Every
// other trial comes after a warm-up, in which each function has long succeeded. So this one opens its run.
import type { Random } from "../../common/index.js";
import { partsOf, type Workload } from "../../workloads/index.js";
import type { Sequence } from "../trial.js";
import { inTurn, type TrialContext } from "./common/family.js";
import { survivesRestart } from "./restarts.js";

/** The other functions are called for this long before the restart, so that the system has something to lose. */
const loadBeforeMs = { min: 400, max: 1_200 };
/** If only one tier stops, it stays away for this long, so that the others take work for it meanwhile. */
const tierAwayMs = 1_000;

/** A script needs each of its operations. The candidates of an election and a scheduler act without any call. */
const cannotWithhold = ({ requirements, leaseMsOf, awaitsTicks }: Workload): boolean =>
  (requirements ?? leaseMsOf ?? awaitsTicks) !== undefined;

export function earlyRestart(context: TrialContext): readonly Sequence[] {
  const { limits, group, random } = context;
  const { system, workload } = limits;
  if (workload === undefined || partsOf(workload).some(cannotWithhold)) return [];

  const withheld = drawWithheld(workload, random).filter((name) => system.functions.includes(name));
  const kind = inTurn(["terminate", "kill"] as const, context);
  if (withheld.length === 0 || kind === undefined) return [];

  const nodes = survivesRestart(system, kind) ? group.members : [random.pick(group.members)];
  const isTier = limits.groups.every(({ members }) => members.length > group.members.length);
  const step = {
    kind,
    for_ms: isTier ? tierAwayMs : 1,
    target: { by: "name", nodes },
    before_first: withheld,
  } as const;
  return [{ quiet_before_ms: random.integer(loadBeforeMs.min, loadBeforeMs.max), steps: [step] }];
}

/**
 * Mostly, each workload calls only its first function that writes, such as `enqueue`, which tries all the others at
 * once. Some runs withhold all writes, and some a single function, whose first success may need those of the others.
 */
function drawWithheld(workload: Workload, random: Random): readonly string[] {
  const parts = partsOf(workload);
  const writesOf = ({ functions, reads = ["get"] }: Workload) => functions.filter((name) => !reads.includes(name));
  const functions = [...new Set(parts.flatMap((part) => part.functions))];
  const writes = [...new Set(parts.flatMap(writesOf))];
  const firstWrites = parts.flatMap((part) => writesOf(part).slice(0, 1));
  const others = functions.filter((name) => !firstWrites.includes(name));

  // The load of an application only submits, and its first success is the work that follows.
  if (others.length === 0 || parts.some(({ awaitsEffects }) => awaitsEffects)) return writes;
  return random.pickWeighted([
    [others, 6],
    [writes, 2],
    [[random.pick(functions)], 2],
  ]);
}
