// Draws a schedule in which one leader after another gets late answers. Random cuts seldom do that: they
// must begin while an answer is under way, and end while a read waits.
import { createRandom } from "../../../history/index.js";
import { startsOfTurnsMs, type HuntInput } from "./random-faults.js";
import type { BuiltInFault } from "../../faults/index.js";

/** `leaseMs`: how long an old leader's lease can delay an election. */
export function drawLateAnswers(
  { seed, timeLimitMs, electionTimeoutMs }: HuntInput,
  leaseMs: number,
): readonly BuiltInFault[] {
  const random = createRandom(seed, "late answers");
  const everyMs = 3 * electionTimeoutMs + leaseMs;
  return startsOfTurnsMs(timeLimitMs, electionTimeoutMs, everyMs).map((atMs) => ({
    at_ms: Math.round(atMs),
    for_ms: random.integer(1, Math.ceil(electionTimeoutMs / 4)),
    glitch: true,
    kind: "late-answers",
    target: { by: "leader", group: 0 },
  }));
}
