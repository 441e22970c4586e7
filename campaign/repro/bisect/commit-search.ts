// Chooses the next commit of a bisection. This is a binary search in which some commits turn out to be untestable.
// The functions see only a list of states, oldest commit first, and answer with indexes into it.

/** An `untestable` commit does not build, or its runs give no verdict. An `open` one has not been looked at yet. */
export type CommitState = "good" | "bad" | "untestable" | "open";

/** The oldest bad commit, and the newest good commit before it. */
export function rangeOf(states: readonly CommitState[]): { readonly good: number; readonly bad: number } {
  const bad = states.indexOf("bad");
  const good = states.lastIndexOf("good", bad);
  if (bad === -1 || good === -1)
    throw new Error("expected a good commit that is older than a bad one, but the tested commits have no such pair");
  return { good, bad };
}

/** The commit to look at next; null if no suspect is left that can be tested. `states` lists the oldest first. */
export function nextSuspect(states: readonly CommitState[]): number | null {
  const { good, bad } = rangeOf(states);
  const middle = (good + bad) / 2;
  const between = Array.from({ length: bad - good - 1 }, (_, offset) => good + 1 + offset);
  const distanceOf = (index: number): number => Math.abs(index - middle);

  const nearestFirst = between
    .filter((index) => states[index] === "open")
    .toSorted((one, other) => distanceOf(one) - distanceOf(other));
  const farthest = nearestFirst.at(-1);
  if (farthest === undefined) return null;

  // The neighbours of an untestable commit are often untestable too. So each untestable commit in the range doubles the
  // distance that the next try keeps from the middle.
  const skipped = between.filter((index) => states[index] === "untestable").length;
  const minDistance = skipped === 0 ? 0 : 2 ** (skipped - 1);
  return nearestFirst.find((index) => distanceOf(index) >= minDistance) ?? farthest;
}
