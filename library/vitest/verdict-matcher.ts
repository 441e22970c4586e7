// The matcher `toBeValid`, which takes the verdict of a run, and tells what the terminal would tell if it is not valid.
import { formatExplanation, type Verdict } from "../../checker/index.js";
import type { Run } from "../../run/index.js";
import type { Matched } from "./matchers.js";

/** A verdict that was read from `verdict.json` has no story and no report. */
type GivenVerdict = Verdict & Partial<Pick<Run["verdict"], "story" | "report">>;

function verdictIn(received: unknown): GivenVerdict {
  const { verdict = received } = Object(received) as { readonly verdict?: unknown };
  const { valid, summary, violations } = Object(verdict) as Partial<Verdict>;
  if (valid !== undefined && typeof summary === "string" && Array.isArray(violations)) return verdict as GivenVerdict;

  const hint = received instanceof Promise ? "; await the run first" : "";
  throw new TypeError(`toBeValid takes the result of run(), or its verdict${hint}`);
}

function linesOf({ summary, story = [], violations, unknown, report }: GivenVerdict): readonly string[] {
  const told = story.length > 0 ? story : violations.slice(0, 1).map(formatExplanation);
  const reasons = unknown.map(({ message, advice }) => `unknown: ${message}${advice ? `; ${advice}` : ""}`);
  return [summary, ...told, ...reasons, ...(report === undefined ? [] : [`report: ${report}`])];
}

/** An unknown verdict fails, with and without `.not`. Throws TypeError for anything but a verdict or a run. */
export function matchValid(received: unknown, isNot: boolean): Matched {
  const verdict = verdictIn(received);
  const headline = isNot ? "expected the run to have a violation" : "expected the run to be valid";
  return {
    pass: verdict.valid === "unknown" ? isNot : verdict.valid,
    message: () => [headline, "", ...linesOf(verdict)].join("\n"),
  };
}
