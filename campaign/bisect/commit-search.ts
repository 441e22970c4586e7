// Binary search over commits, some of which may be untestable. Pure.

/** `untestable`: it does not build, or its runs give no verdict. `open`: not looked at yet. */
export type CommitState = "good" | "bad" | "untestable" | "open";

export type Step =
  | { readonly kind: "look"; readonly at: number }
  /** The first bad commit directly follows a good one. */
  | { readonly kind: "found" }
  /** The remaining suspects cannot be tested. */
  | { readonly kind: "cannot narrow" };

/** The oldest bad commit, and the newest good commit before it. */
export function rangeOf(states: readonly CommitState[]): { readonly good: number; readonly bad: number } {
  const bad = states.indexOf("bad");
  const good = states.lastIndexOf("good", bad);
  if (bad === -1 || good === -1) throw new Error("a search needs a good commit below a bad one");
  return { good, bad };
}

/** Chooses the next step. `states` lists the oldest commit first. */
export function nextStep(states: readonly CommitState[]): Step {
  const { good, bad } = rangeOf(states);
  if (bad === good + 1) return { kind: "found" };
  const middle = (good + bad) / 2;
  const between = Array.from({ length: bad - good - 1 }, (_, at) => good + 1 + at);
  const open = between
    .filter((at) => states[at] === "open")
    .toSorted((one, other) => Math.abs(one - middle) - Math.abs(other - middle));
  const last = open.at(-1);
  if (last === undefined) return { kind: "cannot narrow" };
  // Broken commits are usually adjacent, so each skip doubles the distance from the middle.
  const skipped = between.filter((at) => states[at] === "untestable").length;
  const away = skipped === 0 ? 0 : 2 ** (skipped - 1);
  return { kind: "look", at: open.find((at) => Math.abs(at - middle) >= away) ?? last };
}
