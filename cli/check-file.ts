// One recorded history, from its file to its verdict.
import { readFileSync } from "node:fs";
import { exitCodeOf, exitCodes, judgeDocument, type ExitCode, type JudgedDocument } from "../campaign/index.js";
import { messageOf, readHistory } from "../history/index.js";
import type { JudgeSettings } from "./judge-options.js";

/** The result for one file. `judged` is null if the file is not a readable history. */
export type Checked = { readonly file: string; readonly exitCode: ExitCode } & (
  | { readonly judged: JudgedDocument; readonly error: null }
  | { readonly judged: null; readonly error: string }
);

/** Judges one file. Never throws, so that one bad file does not hide the others' results. */
export function checkFile(file: string, settings: JudgeSettings, onStatus: (doing: string) => void): Checked {
  const failed = (error: string, exitCode: ExitCode): Checked => ({ file, judged: null, error, exitCode });
  onStatus(`reading ${file}`);
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(file);
  } catch (error) {
    return failed(`cannot be read: ${messageOf(error)}`, exitCodes.usage);
  }
  try {
    const document = readHistory(bytes, settings.reading);
    // Nothing could be judged, so nothing is known of the system.
    if (document instanceof Error) return failed(document.message, exitCodes.unknown);
    const doing = `judging ${file}: ${document.operations.length} operations`;
    onStatus(doing);
    let visited = 0;
    const { budget, engine } = settings;
    const onVisited = (configurations: number): void => {
      visited += configurations;
      onStatus(`${doing}, ${visited} configurations visited`);
    };
    const judged = judgeDocument(document, { asked: settings.reading, budget, engine, onVisited });
    return { file, judged, error: null, exitCode: exitCodeOf(judged.verdict) };
  } catch (error) {
    return failed(`Minos failed: ${messageOf(error)}`, exitCodes.crash);
  }
}
