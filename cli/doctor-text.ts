// Formats the result of `minos doctor`: whether this machine is ready, then what it lacks, and last what works.
import { plural } from "../common/index.js";
import type { Finding } from "./findings.js";
import { folded } from "./labelled.js";
import type { Terminal } from "./terminal.js";

export function doctorLines(findings: readonly Finding[], colors: Terminal["colors"]): readonly string[] {
  const missing = findings.filter(({ works, optional }) => !works && !optional);
  const lacking = findings.filter(({ works, optional }) => !works && optional);
  const working = findings.filter(({ works }) => works);

  const ofOptional =
    lacking.length === 0 ? "" : ` It lacks ${plural(lacking.length, "thing")} that only some backends or faults need.`;
  const result =
    missing.length === 0
      ? folded(colors.bold(colors.green("✓ ready")), `Minos works on this machine.${ofOptional}`)
      : folded(
          colors.bold(colors.red("✗ not ready")),
          `This machine lacks ${plural(missing.length, "thing")} that the test needs.`,
        );

  return [
    ...result,
    ...missing.flatMap((finding) => findingLines(colors.red("missing"), finding)),
    ...lacking.flatMap((finding) => findingLines(colors.yellow("optional"), finding)),
    ...working.flatMap((finding) => findingLines(colors.green("works"), finding)),
  ];
}

/** A detail may have several lines, such as the notes on a compose file. */
function findingLines(label: string, { what, detail }: Finding): readonly string[] {
  const paragraphs = `${what}: ${detail}`.split("\n");
  return paragraphs.flatMap((paragraph, index) => folded(index === 0 ? label : "", paragraph.trim()));
}
