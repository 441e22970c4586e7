// Keeps a run from paying for the interceptor of file calls if only a few of its steps would use it.
//
// Many families sometimes draw a slow disk, as a background or to stretch a catch-up. One such step is enough to put
// each node behind the interceptor for the whole run, where every write stops, even one to a socket. So unless some
// family of a hunt's run needs the interceptor anyway, most seeds draw as if the cluster had none.
import type { Random } from "../../common/index.js";
import type { ScheduleLimits } from "../check-schedule.js";
import type { ChosenFamily } from "../families/common/family.js";

const chanceOfInterceptor = 0.25;

export function sparingInterceptor(
  families: readonly ChosenFamily[],
  limits: ScheduleLimits,
  random: Random,
): ScheduleLimits {
  const needsNone = families.every(
    ({ isRandomised, interceptsFiles }) => isRandomised === true && interceptsFiles !== true,
  );
  if (!needsNone || !limits.capabilities["crash-points"].able || random.chance(chanceOfInterceptor)) return limits;

  const unable = { able: false, reason: "this run does without the interceptor of file calls" } as const;
  return { ...limits, capabilities: { ...limits.capabilities, "crash-points": unable, "hold-syncs": unable } };
}
