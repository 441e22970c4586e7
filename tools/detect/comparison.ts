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

/** A hunt, and the same hunt in an earlier build if there is one. */
export interface ComparedHunt {
  readonly name: string;
  readonly before: Measurement | null;
  readonly after: Measurement;
}

const checkedTrialsOf = ({ trials }: Measurement): number =>
  Object.values(trials.byFamily).reduce((sum, count) => sum + count, 0);

const secondsOfMinos = ({ processorTime: { runner, proxy, interceptor } }: Measurement): number =>
  runner + proxy + interceptor;

type Figure = readonly [name: string, valueOf: (measurement: Measurement) => number];

const totals: readonly Figure[] = [
  ["seconds", ({ seconds }) => seconds],
  ["runs", ({ trials }) => trials.runs],
  ["unknown runs", ({ trials }) => trials.unknownRuns],
  ["trials with a fault, a check and a verdict", checkedTrialsOf],
  ["trials that began", ({ trials }) => trials.begun],
  ["trials without a verdict", ({ trials }) => trials.withoutVerdict],
  ["families tried", ({ trials }) => Object.keys(trials.byFamily).length],
  ["sequences", ({ trials }) => trials.sequences],
  ["sequences a minute", ({ trials, seconds }) => (60 * trials.sequences) / seconds],
  ["operations for each sequence", ({ trials }) => trials.operations / trials.sequences],
  ["processor seconds of the nodes", ({ processorTime }) => processorTime.nodes],
  ["processor seconds of Minos", secondsOfMinos],
  ["of its Node.js", ({ processorTime }) => processorTime.runner],
  ["of its proxies", ({ processorTime }) => processorTime.proxy],
  ["of its interceptors", ({ processorTime }) => processorTime.interceptor],
  ["of the rest of the machine", ({ processorTime }) => processorTime.rest],
];

const withNames = ({ name, before, after }: ComparedHunt): readonly (readonly [string, Measurement])[] =>
  before === null
    ? [[name, after]]
    : [
        [`${name}, before`, before],
        [name, after],
      ];

function cellsOf({ before, after }: ComparedHunt, valueOf: Figure[1]): readonly string[] {
  if (before === null) return [valueOf(after).toFixed(0)];

  const ratio = valueOf(after) / valueOf(before);
  return [valueOf(before).toFixed(0), valueOf(after).toFixed(0), Number.isFinite(ratio) ? ratio.toFixed(2) : ""];
}

export function comparisonOf(hunts: readonly ComparedHunt[]): string {
  const bugs = new Set(hunts.flatMap(({ after }) => Object.keys(after.wrongSteps)));
  const ofBugs = [...bugs].map((bug): Figure => [`wrong steps of ${bug}`, ({ wrongSteps }) => wrongSteps[bug] ?? 0]);
  const columns = hunts.flatMap(({ name, before }) => (before === null ? name : [`${name}, before`, name, "ratio"]));
  const figures = [...totals, ...ofBugs].map(([name, valueOf]) => [
    name,
    ...hunts.flatMap((hunt) => cellsOf(hunt, valueOf)),
  ]);

  const findColumns = ["hunt", "run", "violation", "wrong steps on its object", "other wrong steps before it"];
  const findRows = hunts
    .flatMap(withNames)
    .flatMap(([name, { finds }]) =>
      finds.map(({ run, fingerprint, onObject, elsewhere }) => [
        name,
        run,
        fingerprint,
        onObject.join(),
        elsewhere.join(),
      ]),
    );
  return [table(["the hunt", ...columns], figures), table(findColumns, findRows)].join("\n\n");
}
