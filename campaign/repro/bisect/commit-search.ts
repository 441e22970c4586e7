// Binary search over commits, some of which may be untestable. Pure.

/** `untestable`: it does not build, or its runs give no verdict. `open`: not looked at yet. */
export type CommitState = "good" | "bad" | "untestable" | "open";

/** The oldest bad commit, and the newest good commit before it. */
export function rangeOf(states: readonly CommitState[]): { readonly good: number; readonly bad: number } {
  const bad = states.indexOf("bad");
  const good = states.lastIndexOf("good", bad);
  if (bad === -1 || good === -1) throw new Error("a search needs a good commit below a bad one");
  return { good, bad };
}

/** The commit to look at next; null if no suspect is left that can be tested. `states` lists the oldest first. */
export function nextSuspect(states: readonly CommitState[]): number | null {
  const { good, bad } = rangeOf(states);
  const middle = (good + bad) / 2;
  const between = Array.from({ length: bad - good - 1 }, (_, at) => good + 1 + at);
  const open = between
    .filter((at) => states[at] === "open")
    .toSorted((one, other) => Math.abs(one - middle) - Math.abs(other - middle));
  const last = open.at(-1);
  if (last === undefined) return null;
  // Broken commits are usually adjacent, so each skip doubles the distance from the middle.
  const skipped = between.filter((at) => states[at] === "untestable").length;
  const away = skipped === 0 ? 0 : 2 ** (skipped - 1);
  return open.find((at) => Math.abs(at - middle) >= away) ?? last;
}
