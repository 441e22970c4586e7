// Writes the measurements of some hunts as tables in Markdown.
import { table } from "../table.js";
import type { ProcessorTime } from "./processor-time.js";
import type { TrialCounts } from "./sequences.js";
import type { Find } from "./finds.js";

export interface Measurement {
  /** The time from the start of the command to its end. */
  readonly seconds: number;
  readonly processorTime: ProcessorTime;
  readonly trials: TrialCounts;
  /** For each bug that was switched on, how often it has taken its wrong step. */
  readonly wrongSteps: Readonly<Record<string, number>>;
  readonly finds: readonly Find[];
}

type Figure = readonly [name: string, valueOf: (measurement: Measurement) => number];

const totals: readonly Figure[] = [
  ["seconds", ({ seconds }) => seconds],
  ["runs", ({ trials }) => trials.runs],
  ["trials that began", ({ trials }) => trials.begun],
  ["trials without a verdict", ({ trials }) => trials.withoutVerdict],
  ["sequences", ({ trials }) => trials.sequences],
  ["sequences a minute", ({ trials, seconds }) => (60 * trials.sequences) / seconds],
  ["operations for each sequence", ({ trials }) => trials.operations / trials.sequences],
  ["processor seconds of the nodes", ({ processorTime }) => processorTime.nodes],
  ["of Minos' Node.js", ({ processorTime }) => processorTime.runner],
  ["of its proxies", ({ processorTime }) => processorTime.proxy],
  ["of its interceptors", ({ processorTime }) => processorTime.interceptor],
  ["of the rest of the machine", ({ processorTime }) => processorTime.rest],
];

/** `hunts` has each measurement under the name of its column. */
export function comparisonOf(hunts: ReadonlyMap<string, Measurement>): string {
  const measurements = [...hunts.values()];
  const bugs = new Set(measurements.flatMap(({ wrongSteps }) => Object.keys(wrongSteps)));
  const ofBugs = [...bugs].map((bug): Figure => [`wrong steps of ${bug}`, ({ wrongSteps }) => wrongSteps[bug] ?? 0]);
  const figures = [...totals, ...ofBugs].map(([name, valueOf]) => [
    name,
    ...measurements.map((measurement) => valueOf(measurement).toFixed(0)),
  ]);

  const findColumns = ["hunt", "run", "violation", "wrong steps on its object", "other wrong steps before it"];
  const findRows = [...hunts].flatMap(([name, { finds }]) =>
    finds.map(({ run, fingerprint, onObject, elsewhere }) => [
      name,
      run,
      fingerprint,
      onObject.join(),
      elsewhere.join(),
    ]),
  );
  return [table(["the hunt", ...hunts.keys()], figures), table(findColumns, findRows)].join("\n\n");
}
