// GitHub annotations and the job summary.
import { casesOf, needsAnnotation, oneLine, type Results } from "./results.js";

const escapeData = (text: string): string =>
  text.replaceAll("%", "%25").replaceAll("\r", "%0D").replaceAll("\n", "%0A");
const escapeProperty = (text: string): string => escapeData(text).replaceAll(":", "%3A").replaceAll(",", "%2C");

/** GitHub shows no more for a job. */
const maxAnnotations = 50;

/** Workflow commands that GitHub shows beside the files. */
export function annotationsOf(results: Results, toUri: (path: string) => string): readonly string[] {
  return casesOf(results)
    .filter(needsAnnotation)
    .slice(0, maxAnnotations)
    .map(({ name, file, state, label, why, more }) => {
      const level = state === "violated" || state === "failed" ? "error" : "warning";
      const place = file === null ? "" : `file=${escapeProperty(toUri(file))},`;
      return `::${level} ${place}title=${escapeProperty(`${name}: ${label}`)}::${escapeData([why, ...more].join("\n"))}`;
    });
}

/** Longer than any run of backticks in the text, so that nothing in it ends the block. */
function fenceFor(text: string): string {
  const longest = Math.max(2, ...Array.from(text.matchAll(/`+/g), ([run]) => run.length));
  return "`".repeat(longest + 1);
}

/** Markdown for `$GITHUB_STEP_SUMMARY`. */
export function jobSummaryOf(command: string, { lines, advice }: Results): string {
  const text = lines.map((line) => `${/^ */.exec(line)?.[0] ?? ""}${oneLine(line)}`).join("\n");
  const fence = fenceFor(text);
  const next = advice === null ? [] : [`**What to do:** ${advice}`, ""];
  return [`### minos ${command}`, "", `${fence}text`, text, fence, "", ...next, ""].join("\n");
}
