// The speed of a run (cluster/speed.ts), as the header of its history states it. All times of events are the machine's.
// So a checker that compares them with a time of the nodes, such as the length of a lease, must convert that time.
import type { HistoryEvent } from "./event.js";

/** How much faster than normal the system has lived. */
export interface RunSpeed {
  /** The system's time-outs were divided by this number. */
  readonly factor: number;
  /** `settings`: the system has shortened its own time-outs. `clock`: all its nodes had one faster clock. */
  readonly by: "settings" | "clock";
  /** Whether the system has promised to be safe at this speed, and no client or rule of the user has taken part. */
  readonly isPromised: boolean;
}

/** The speed that the header of these events states. Undefined at normal speed. */
export function speedIn([header]: readonly HistoryEvent[]): RunSpeed | undefined {
  return header?.type === "header" ? header.speed : undefined;
}

/** How many times as fast as the machine's clock that of the nodes runs. Shorter time-outs leave it at 1. */
export const clockRateOf = (speed: RunSpeed | undefined): number => (speed?.by === "clock" ? speed.factor : 1);

/** Describes a speed for people, as in "4 times normal, by a faster clock". */
export function speedText({ factor, by }: RunSpeed): string {
  return `${factor} times normal, by ${by === "clock" ? "a faster clock" : "shorter time-outs"}`;
}
