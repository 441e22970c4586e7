// The thresholds of Go's runtime, with which a hunt's servers leave more of the machine to each other
// (https://pkg.go.dev/runtime#hdr-Environment_Variables).
//
// A server that mostly waits spends much of its time on waking further threads, which find no work. Its heap is also
// so small that it collects garbage all the time.
import { goProcessorsThreshold, type Thresholds } from "../../cluster/index.js";

export const goThresholds = { [goProcessorsThreshold]: [1], gogc: [400] } as const;

/** The environment variables for those of `goThresholds` that the run has. */
export function goVariables(thresholds: Thresholds): Readonly<Record<string, string>> {
  const names = Object.keys(goThresholds).filter((name) => name in thresholds);
  return Object.fromEntries(names.map((name) => [name.toUpperCase(), String(thresholds[name])]));
}
