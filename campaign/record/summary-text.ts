// The text of a summary, for the terminal and the page.
import { topicsOf } from "../../checker/index.js";
import { plural } from "../../common/index.js";
import { coverageLines } from "./coverage.js";
import { findLines } from "./finds.js";
import { isMostlyBlind, type Summary } from "./summary.js";
import type { Tally } from "./tally.js";

/** Takes the place of "Valid" if the only violations are known bugs. */
export const headingOf = ({ valid, accepted }: Summary) => (valid === true && accepted > 0 ? "Only known bugs" : null);

/** `24 runs: 23 valid, 1 violation`. */
export function describeSummary({ runs, counts, starved, accepted, not_run: notRun }: Summary): string {
  const apart = accepted === 0 ? counts : { ...counts, violation: (counts.violation ?? 0) - accepted, known: accepted };
  const sum = Object.entries(apart).flatMap(([name, count]) =>
    count === 0 ? [] : `${count} ${name}${name === "unknown" && starved > 0 ? ` (${starved} starved)` : ""}`,
  );
  return `${plural(runs, "run")}: ${[...sum, ...(notRun > 0 ? [`${notRun} not run`] : [])].join(", ") || "none has ended"}`;
}

/** A broken disk may damage thousands of records. `summary.json` names them all. */
const maxDamaged = 10;

/** Names the damaged records, and says what to do. */
function damageLines({ damaged, kind }: Summary): readonly string[] {
  if (damaged.length === 0) return [];
  return [
    ...damaged.slice(0, maxDamaged).map((message) => `damaged  ${message}`),
    ...(damaged.length > maxDamaged ? [`damaged  and ${damaged.length - maxDamaged} more records`] : []),
    `  A violation may be lost there. Restore the record, or delete what is damaged and use minos ${kind} --resume.`,
  ];
}

const whole = (number: number): string => Math.round(number).toLocaleString("en-US");

/** How far a hunt has come, and whether it still finds new behaviour. */
export function figuresLine(figures: ReturnType<Tally["figures"]>, isSimulated = true): string {
  const { simulated_ms: simulatedMs, elapsed_ms: elapsedMs, processor_ms: processorMs } = figures;
  const chance = (figures.chance_of_news * 100).toFixed(figures.chance_of_news < 0.1 ? 1 : 0);
  const speed = [
    `${(simulatedMs / 3_600_000).toFixed(2)} simulated hours`,
    `${whole(simulatedMs / (elapsedMs || 1))} simulated s/s (${whole(simulatedMs / (processorMs || 1))} per CPU)`,
  ];
  return [
    ...(figures.void > 0 ? [`${figures.void} inconclusive`] : []),
    ...(isSimulated ? speed : [`${whole(figures.faults)} faults`]),
    ...(figures.states === 0 && simulatedMs > 0
      ? []
      : [`${whole(figures.states)} states`, `${chance} % chance of a new state per run`]),
  ].join("  ");
}

const bars = "▁▂▃▄▅▆▇█";
/** Plots the distinct states. The last third of the time shows whether more of it would help, unless it had few runs. */
function growthLines(series: readonly number[], chanceOfNewState: number): readonly string[] {
  const [all = 0, before = 0] = [series.at(-1), series.at(-1 - series.length / 3)];
  if (all === 0) return [];
  const plot = series.map((count) => bars.charAt(Math.floor((count / all) * (bars.length - 1)))).join("");
  const advice =
    all - before > all / 50 || chanceOfNewState > 0.5 ? "more time would reach more" : "more time would add few";
  return [`  states over time ${plot}  ${whole(all - before)} came in the last third: ${advice}`];
}

const sizeTitles = [
  ["operations", "operations", 1],
  ["completed", "operations answered", 1],
  ["faults", "confirmed faults", 1],
  ["skipped_faults", "faults without a target", 1],
  ["simulated_ms", "simulated seconds", 1000],
] as const;

/** What the runs covered, and what their silence proves. With a damaged record, it proves nothing. */
export function confidenceLines(summary: Summary): readonly string[] {
  const { hunt, pairs, runs, damaged, accepted } = summary;
  const { valid = 0, violation = 0 } = summary.counts;
  const clean = valid - (hunt?.void ?? 0);
  const untested = violation > accepted ? "" : topicsOf(summary.not_tested);
  const orKnown = accepted > 0 ? ", or end in a known bug (fix it, or leave out its faults with --nemesis)" : "";
  const tooLittle = `unknown  ${runs - clean} of ${runs} runs are unknown or inconclusive${orKnown}, so this ${summary.kind} proves too little`;
  const covered = [
    ...summary.known_bugs.map(({ bug, runs: count }) => `known    ${plural(count, "run")}: ${bug}`),
    ...(summary.finds ?? []).flatMap(findLines),
    ...(untested === "" ? [] : [`untested ${untested}`]),
    ...coverageLines(pairs, damaged.length > 0 ? 0 : clean, violation),
    ...damageLines(summary),
    ...(violation === accepted && (hunt !== null || accepted > 0) && isMostlyBlind(clean, runs) ? [tooLittle] : []),
  ];
  if (hunt?.per_run == null) return covered;
  const { per_run: perRun } = hunt;
  const sizeLines = sizeTitles.map(([name, title, unit]) => {
    const sizes = Object.values(perRun[name]).map((size) => whole(size / unit));
    return `  ${name === "simulated_ms" && summary.finds !== null ? "seconds" : title}: ${sizes.join(" / ")}`;
  });
  return [
    `from seed ${hunt.first_seed}: ${figuresLine(hunt, summary.finds === null)}`,
    ...growthLines(hunt.states_over_time, hunt.chance_of_news),
    // The sizes say what silence is worth. Beside a violation they only hide it.
    ...(violation > 0 ? [] : ["  in a run, min / p10 / median / p90 / max", ...sizeLines]),
    ...covered,
    ...hunt.warnings.map((warning) => `warning  ${warning}`),
  ];
}
