// What `history/` reads of an extension's member `formats`. plan/extension.ts declares the whole member.
import { installedExtensions } from "../common/index.js";
import type { HistoryEvent } from "./event.js";
import type { ReadonlyList } from "./table/readonly-list.js";

export interface WrittenFormats {
  /** The text of Jepsen's history.edn, in pieces. The text notes `valid`, the verdict of the run, unless that is true. */
  readonly ednPieces?: (events: ReadonlyList<HistoryEvent>, valid: boolean | "unknown") => Generator<string>;
}

/** The function that writes a history.edn, or undefined if no installed extension has one. */
export const ednWriter = (): WrittenFormats["ednPieces"] =>
  installedExtensions<{ formats: WrittenFormats }>()
    .map(({ formats }) => formats?.ednPieces)
    .find((write) => write !== undefined);
