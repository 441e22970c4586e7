// A violation may be the client's doing. Minos names the broken connection that fits, or says how to find out.
import type { Verdict, Violation } from "../../checker/index.js";
import type { LibraryFlaw } from "../../cluster/index.js";
import { canonical, fieldOf, some, type History, type JsonValue, type Operation } from "../../history/index.js";
import { brokenConnections, describeSuspect, suspectOf } from "./broken-connections.js";

/** A second copy of a write can cause each of these. A copy that is refused hides the first one's effect. */
const ofCopies = ["resurrected write", "duplicate", "duplicate record", "read of a failed write", "G1a"];
const ifResent =
  "A write that took effect twice would fit. Minos saw no connection break there; --nemesis connections shows whether the client's library repeats requests.";
const ifNeverSeen = "Possible cause: the client does not write or commit, or it reads elsewhere. No get saw a value.";
/** Each costs a pass over the history. */
const maxAdvised = 10;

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

function sawNoValue(history: History): boolean {
  const gets = () => history.where((index) => history.function(index) === "get" && history.outcome(index) === "ok");
  return some(gets(), () => true) && !some(gets(), ({ output }) => output !== null);
}

/** Adds the advice to the first violations, where it fits. Only a client command gets advice without evidence. */
export function withClientCauses(verdict: Verdict, history: History, isCommand = true): Verdict {
  const broken = verdict.violations.length === 0 ? [] : brokenConnections(history);
  const violations = verdict.violations.map((one, at) => {
    if (at >= maxAdvised) return one;
    const suspect = suspectOf(one, broken, history);
    if (suspect !== undefined) {
      const { message, advice } = describeSuspect(suspect);
      const hint = `Possible cause: a broken connection. ${message} Advice: ${advice}.`;
      return { ...one, message: `${one.message} ${hint}`, brokenConnection: suspect.operation };
    }
    if (!isCommand) return one;
    if (one.key !== null && sawNoValue(history)) return { ...one, message: `${one.message} ${ifNeverSeen}` };
    const fits = ofCopies.includes(one.class) || mayBeWrittenAgain(one, history);
    return fits ? { ...one, message: `${one.message} ${ifResent}` } : one;
  });
  return { ...verdict, violations };
}

/** Adds to each violation the first of the flaws that can cause it. */
export function withLibraryFlaws(verdict: Verdict, flaws: readonly LibraryFlaw[], history: History): Verdict {
  const violations = verdict.violations.map((one) => {
    const flaw = flaws.find(({ functions }) => one.operations.some((at) => functions.includes(history.function(at))));
    if (flaw === undefined) return one;
    return { ...one, message: `${one.message} Possible cause: the client's library. ${flaw.advice}` };
  });
  return { ...verdict, violations };
}
