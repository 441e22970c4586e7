// A clock for tests whose two ends of a socket are in one process. It counts turns of the event
// loop, and each turn delivers what was sent. So a stalled process never misses a time-out.
import { afterEach, beforeEach, vi } from "vitest";

/** After so many turns the kernel gets a real millisecond, in case it has put a delivery off. */
const turnsBetweenRests = 20;

/** Lets timers and `performance.now` advance by 1 ms a turn, in each test of this suite. */
export function useTurnClock(): void {
  let stop = (): void => undefined;
  beforeEach(() => {
    const realTimeout = setTimeout;
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "setInterval", "clearInterval", "performance"] });
    let runs = true;
    stop = () => {
      runs = false;
    };
    const turn = (count: number): void => {
      if (!runs) return;
      if (count % turnsBetweenRests === 0) realTimeout(turn, 1, count + 1);
      else setImmediate(turn, count + 1);
      vi.advanceTimersByTime(1);
    };
    turn(1);
  });
  afterEach(() => {
    stop();
    vi.useRealTimers();
  });
}
