// Lets the kernel fire the timers of a run with bursts a little late, so that many of them share one wake-up.
//
// A cluster that mostly waits spends much of its processor time on waking up. After each message, for example, the
// runtime of Go looks at its threads every 20 µs for a while. Linux may postpone each timer of a thread by that
// thread's *timer slack* (prctl(2), PR_SET_TIMERSLACK), and a child inherits the value. So setting it here also covers
// the proxy and the local nodes. No timer fires early, and bytes that arrive still wake their reader at once.
import { writeFileSync } from "node:fs";
import { orElse } from "../../../common/index.js";
import { hasBursts } from "../../../nemesis/index.js";
import type { Plan } from "../../prepare/plan.js";

/** A busy machine delays a timer by more than this, so no correct system can depend on less. */
const slackNs = 4_000_000;
/** With this value, the kernel restores the slack with which the process has started. */
const initialSlack = 0;

/** A machine without this file, such as a Mac, only misses the saving. */
const setSlack = (ns: number): void => orElse(undefined, () => writeFileSync("/proc/self/timerslack_ns", String(ns)));

/** How many runs with bursts are going on. The slack belongs to the process, so the last of them to end restores it. */
let runsWithBursts = 0;

/** Widens the timer slack if the plan has bursts. Returns a function that restores it. */
export function widenTimerSlack({ nemesis }: Pick<Plan, "nemesis">): () => void {
  if (!hasBursts(nemesis)) return () => undefined;

  runsWithBursts += 1;
  setSlack(slackNs);
  return () => {
    runsWithBursts -= 1;
    if (runsWithBursts === 0) setSlack(initialSlack);
  };
}
