// Prepares the HTML report of a history that was read from a file, for `minos report FILE`.
import { basename } from "node:path";
import type { ReadOptions } from "../../history/index.js";
import { builtInKinds } from "../../nemesis/index.js";
import { reportOfHistory, type ReportInput } from "../../reports/index.js";
import { asTyped } from "../../run/index.js";
import type { JudgedDocument } from "./judge-document.js";
import { describeAssumed } from "./assumed.js";
import { checkCommand } from "./check-command.js";

/** The places of all operations would be larger than the rest of a long history's report. */
const maxPlaces = 20_000;

/** The places of the first operations, and of those of the violations. */
function placesOf({ document: { placeOf }, verdict }: JudgedDocument): Readonly<Record<number, string>> {
  if (placeOf === null) return {};
  const first = Array.from({ length: Math.min(verdict.counts.operations, maxPlaces) }, (_, index) => index);
  const indices = [...first, ...verdict.violations.flatMap(({ operations }) => operations)];
  return Object.fromEntries(indices.map((index) => [index, placeOf(index)]));
}

/** Builds the report's input. `asked` holds the user's read options. */
export function documentReport(file: string, asked: ReadOptions, judged: JudgedDocument): ReportInput {
  const { document, verdict, assumed } = judged;
  return reportOfHistory({
    name: basename(file),
    assumed: describeAssumed(assumed),
    clock: assumed.clock,
    events: document.events,
    places: placesOf(judged),
    model: assumed.model,
    initial: assumed.initial,
    keyed: assumed.keys !== null,
    verdict,
    faultKinds: builtInKinds(),
    rerun: asTyped(checkCommand(file, asked)),
  });
}
