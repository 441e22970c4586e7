// Shows the results of a command in GitHub Actions: as annotations, which a step creates by printing workflow commands
// such as `::error title=…::message`, and as the Markdown of the job's summary page.
import { casesOf, needsAnnotation, oneLine, type Results } from "./results.js";

/** Escapes the message of a workflow command. `escapeProperty` does so for a value such as its title. */
const escapeData = (text: string): string =>
  text.replaceAll("%", "%25").replaceAll("\r", "%0D").replaceAll("\n", "%0A");
const escapeProperty = (text: string): string => escapeData(text).replaceAll(":", "%3A").replaceAll(",", "%2C");

/** GitHub shows at most this many annotations for a job. */
const maxAnnotations = 50;

/** A workflow command for each case that did not pass. `toUri` makes a path relative to the repository. */
export function annotationsOf(results: Results, toUri: (path: string) => string): readonly string[] {
  return casesOf(results)
    .filter(needsAnnotation)
    .slice(0, maxAnnotations)
    .map(({ name, file, state, label, why, more }) => {
      const level = state === "violated" || state === "failed" ? "error" : "warning";
      const fileProperty = file === null ? "" : `file=${escapeProperty(toUri(file))},`;
      const title = escapeProperty(`${name}: ${label}`);
      const message = escapeData([why, ...more].join("\n"));
      return `::${level} ${fileProperty}title=${title}::${message}`;
    });
}

/** A code fence that is longer than any run of backticks in the text, so that nothing in the text can end the block. */
function fenceFor(text: string): string {
  const longest = Math.max(2, ...Array.from(text.matchAll(/`+/g), ([run]) => run.length));
  return "`".repeat(longest + 1);
}

/** Markdown for `$GITHUB_STEP_SUMMARY`. */
export function jobSummaryOf(command: string, { lines, advice }: Results): string {
  const indentOf = (line: string): string => /^ */.exec(line)?.[0] ?? "";
  const text = lines.map((line) => indentOf(line) + oneLine(line)).join("\n");
  const fence = fenceFor(text);
  const next = advice === null ? [] : [`**What to do:** ${advice}`, ""];
  return [`### minos ${command}`, "", `${fence}text`, text, fence, "", ...next, ""].join("\n");
}
