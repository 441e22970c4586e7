// A valid and a faulty history for each model of this extension, for the suite in test/conformance/.
import { write, other, setOf, type SampleOperation, type Samples } from "../../../test/conformance/sample.js";

/** A job that has done the work of these seconds since the first listing. */
function schedule(seconds: readonly number[]): readonly SampleOperation[] {
  const promise = { period_ms: 1_000, promise: "exactly-once" };
  const dueTimes = seconds.map((second) => 1_800_000_000 + second);
  return [write("scheduler", promise), other("ticks", promise, []), other("ticks", promise, dueTimes)];
}

/** Process 1 takes over from process 0, which may then answer once more that it leads. */
function election(lingers: boolean): readonly SampleOperation[] {
  const leads = (tenure: number, process: number) => write("leads", { lease_ms: 60_000 }, tenure, process);
  return [leads(1, 0), leads(1, 0), leads(1, 1), ...(lingers ? [leads(1, 0)] : [])];
}

export const samples: Samples = {
  election: { valid: election(false), faulty: election(true) },
  effects: { ...setOf("submit", "effects"), converges: true },
  schedule: { valid: schedule([1, 2, 3]), faulty: schedule([1, 2, 2, 3]) },
};
