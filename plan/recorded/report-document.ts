// Prepares the HTML report of a history that was read from a file, for `minos report FILE`.
import { basename } from "node:path";
import type { ReadOptions } from "../../history/index.js";
import { builtInKinds } from "../../nemesis/index.js";
import { reportOfHistory, type ReportInput } from "../../reports/index.js";
import { asTyped } from "../../run/index.js";
import type { JudgedDocument } from "./judge-document.js";
import { describeAssumed } from "./assumed.js";
import { checkCommand } from "./check-command.js";

/** Builds the report's input. `asked` holds the user's read options. */
export function documentReport(file: string, asked: ReadOptions, judged: JudgedDocument): ReportInput {
  const { document, verdict, assumed } = judged;
  return reportOfHistory({
    name: basename(file),
    assumed: describeAssumed(assumed),
    clock: assumed.clock,
    events: document.events,
    model: assumed.model,
    initial: assumed.initial,
    keyed: assumed.keys !== null,
    verdict,
    faultKinds: builtInKinds(),
    rerun: asTyped(checkCommand(file, asked)),
  });
}
