// A client's library may send a write again by itself. Minos cannot see that, so it names it as a possible cause.
import type { Verdict, Violation } from "../checker/index.js";
import { canonical, fieldOf, type History, type JsonValue, type Operation } from "../history/index.js";

/** A second copy of a write can cause each of these. A copy that is refused hides the first one's effect. */
const ofCopies: ReadonlySet<string> = new Set(["resurrected write", "duplicate", "read of a failed write", "G1a"]);
const advice = "Possible cause: the client's library sent a write again by itself. Turn its retries off to find out.";
/** Each costs a pass over the history. */
const advisedAtMost = 10;

const writes = ({ function: name, input }: Operation, value: JsonValue): boolean =>
  (name === "put" || name === "cas") &&
  canonical(name === "put" ? input : (fieldOf(input, "new") ?? null)) === canonical(value);

/** Whether a value came back while its write was still under way. That looks like a stale read or a lost write. */
function mayBeWrittenAgain({ claims = [], key, timeNs }: Violation, history: History): boolean {
  return claims.some((claim) => {
    if (claim.says !== "replaced" && claim.says !== "left behind") return false;
    const lastsLonger = (index: number): boolean =>
      history.callNs(index) <= (timeNs ?? Infinity) &&
      (history.outcome(index) === "info" || history.completedNs(index) > history.callNs(claim.by));
    for (const one of history.where(lastsLonger))
      if (canonical(one.key) === canonical(key) && writes(one, claim.value)) return true;
    return false;
  });
}

/** Adds the advice to the first violations, where it fits. */
export function withResentWrites(verdict: Verdict, history: History): Verdict {
  const violations = verdict.violations.map((one, at) =>
    at < advisedAtMost && (ofCopies.has(one.class) || mayBeWrittenAgain(one, history))
      ? { ...one, sentence: `${one.sentence} ${advice}` }
      : one,
  );
  return { ...verdict, violations };
}
