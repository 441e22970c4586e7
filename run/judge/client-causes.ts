// A violation may be the doing of the client, and not of the servers: its library repeats a request, or it never
// commits. These annotations name the broken connection that fits a violation, or tell the user how to find out.
import type { Verdict, Violation } from "../../checker/index.js";
import type { LibraryFlaw } from "../../cluster/index.js";
import { canonical, fieldOf, some, type History, type JsonValue, type Operation } from "../../history/index.js";
import { brokenConnections, describeSuspect, suspectOf } from "./broken-connections.js";

/**
 * The classes of violations that a second copy of a write can cause. That includes reads of failed writes: if the
 * system refuses the copy, the client reports a failure although the original has taken effect.
 */
const classesOfRepeatedWrites = ["resurrected write", "duplicate", "duplicate record", "read of a failed write", "G1a"];
const repeatedWriteHint =
  "A write that took effect twice would fit. Look for a retry in a server, a proxy or the client's library. Minos saw no connection of the client break there; --nemesis connections tests the library.";
const noValueHint = "Possible cause: the client does not write or commit, or it reads elsewhere. No get saw a value.";
/** Only this many violations get a hint, because each costs a pass over the history. */
export const maxHints = 10;

function writesValue({ function: name, input }: Operation, value: JsonValue): boolean {
  if (name !== "put" && name !== "cas") return false;
  const written = name === "put" ? input : (fieldOf(input, "new") ?? null);
  return canonical(written) === canonical(value);
}

/**
 * Whether an old value came back while the operation that wrote it was still under way. A second copy of that write
 * would look like a stale read or a lost write.
 */
function mayBeWrittenAgain({ claims = [], key, timeNs }: Violation, history: History): boolean {
  return claims.some((claim) => {
    if (claim.says !== "replaced" && claim.says !== "left behind") return false;

    const wasStillOpen = (index: number): boolean =>
      history.callNs(index) <= (timeNs ?? Infinity) &&
      (history.outcome(index) === "info" || history.completedNs(index) > history.callNs(claim.by));
    for (const operation of history.where(wasStillOpen)) {
      if (canonical(operation.key) === canonical(key) && writesValue(operation, claim.value)) return true;
    }
    return false;
  });
}

/** Whether there were successful gets, and all of them returned null. */
function sawNoValue(history: History): boolean {
  const gets = () => history.where((index) => history.function(index) === "get" && history.outcome(index) === "ok");
  return some(gets(), () => true) && !some(gets(), ({ output }) => output !== null);
}

export const withHint = (violation: Violation, hint: string): Violation => ({
  ...violation,
  message: `${violation.message} ${hint}`,
  hints: [...(violation.hints ?? []), hint],
});

/**
 * Adds to the first violations the broken connection that fits. If none does, and the client is a command that the user
 * wrote (`isCommand`), they get a hint at common mistakes of clients.
 */
export function withClientCauses(verdict: Verdict, history: History, isCommand = true): Verdict {
  const suspects = verdict.violations.length === 0 ? [] : brokenConnections(history);

  const violations = verdict.violations.map((violation, index) => {
    // After a split brain, a hint at the client would only mislead.
    if (index >= maxHints || violation.splitBrain !== undefined) return violation;

    const suspect = suspectOf(violation, suspects, history);
    if (suspect !== undefined) {
      const { message, advice } = describeSuspect(suspect);
      const hint = `Possible cause: a broken connection. ${message} Advice: ${advice}.`;
      return { ...withHint(violation, hint), brokenConnection: suspect.operation };
    }

    if (!isCommand) return violation;
    if (violation.key !== null && sawNoValue(history)) return withHint(violation, noValueHint);
    const fitsRepeatedWrite =
      classesOfRepeatedWrites.includes(violation.class) || mayBeWrittenAgain(violation, history);
    return fitsRepeatedWrite ? withHint(violation, repeatedWriteHint) : violation;
  });
  return { ...verdict, violations };
}

/** Adds to each violation the first known flaw of the client's library that concerns one of its operations. */
export function withLibraryFlaws(verdict: Verdict, flaws: readonly LibraryFlaw[], history: History): Verdict {
  const violations = verdict.violations.map((violation) => {
    const flaw = flaws.find(({ functions }) =>
      violation.operations.some((index) => functions.includes(history.function(index))),
    );
    if (flaw === undefined) return violation;
    return withHint(violation, `Possible cause: the client's library. ${flaw.advice}`);
  });
  return { ...verdict, violations };
}
