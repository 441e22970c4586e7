// Keeps the end of a run short once a violation has decided its verdict.
//
// A system that has lost data often never settles, and each wait at the end of the run then takes the whole recovery
// bound. That can be minutes, in which a run of a hunt would keep other clusters from the machine, and its find from the
// user. So a run with bursts gets only a short time after its heal. A system that has recovered needs less than that for
// its final reads.
import type { Driver } from "../../cluster/index.js";
import type { Recorder } from "../../history/index.js";
import type { Recording } from "./recording.js";

/** The run has this many election timeouts for its end, and at least `minMs`. */
const timeForEnd = { electionTimeouts: 4, minMs: 12_000 };

interface EndOptions {
  readonly recorder: Pick<Recorder, "subscribe">;
  readonly recording: Recording;
  readonly driver: Pick<Driver, "now" | "at">;
  readonly electionTimeoutMs: number;
  /** Whether the violation may be a known bug or a documented weakness. The rest of the run then still matters. */
  readonly mayBeAccepted: () => boolean;
}

/** Returns the function that cancels the limit. */
export function limitEndAfterViolation(options: EndOptions): () => void {
  const { recorder, recording, driver, electionTimeoutMs, mayBeAccepted } = options;
  const limitMs = Math.max(timeForEnd.minMs, timeForEnd.electionTimeouts * electionTimeoutMs);
  let cancelTimer = (): void => undefined;

  const endIfViolated = (): void => {
    if (recording.endedByViolation && !mayBeAccepted())
      recording.abandon(`its final reads were not done ${limitMs / 1000} s after the heal that followed a violation`);
  };

  const unsubscribe = recorder.subscribe((event) => {
    const isHealed = event.type === "phase" && event.phase === "quiet";
    if (isHealed) cancelTimer = driver.at(driver.now() + limitMs * 1e6, endIfViolated);
  });

  return () => {
    unsubscribe();
    cancelTimer();
  };
}
