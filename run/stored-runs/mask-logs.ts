// Masks the secrets in the stored logs of a run.
import { closeSync, openSync, readSync, statSync, writeSync } from "node:fs";
import { join } from "node:path";
import { logFile } from "../../cluster/index.js";
import { hiddenValues, redacted, withheldVariables } from "../../history/index.js";
import { storedNodes, type RunDirectory } from "./results-folder.js";

/** A log is masked in pieces of this size. */
const maskedPieceBytes = 2 ** 20;

/**
 * Masks the secrets and the withheld values in a run's logs. This must happen at the end of the run, because a process
 * that builds a report later may not know them. A mask is as long as its text, so the offsets in the marks stay true.
 */
export function maskLogs(directory: RunDirectory): void {
  if (hiddenValues().length === 0 && withheldVariables().length === 0) return;
  const nodeLogs = storedNodes(directory).map((node) => join("nodes", node, logFile));
  for (const name of ["compose.log", join("client", logFile), ...nodeLogs]) {
    const file = join(directory.path, name);
    if (statSync(file, { throwIfNoEntry: false })?.isFile() === true) maskLog(file);
  }
}

/** A log may be longer than a string can be, so it is masked in pieces of whole lines. */
function maskLog(file: string): void {
  const descriptor = openSync(file, "r+");
  const buffer = Buffer.allocUnsafe(maskedPieceBytes);
  try {
    let offset = 0;
    for (;;) {
      const length = readSync(descriptor, buffer, 0, buffer.length, offset);
      if (length === 0) break;

      // A secret must not be split between two pieces, so a full buffer is cut at its last line break, if it has one.
      const endOfLastLine = buffer.lastIndexOf("\n") + 1;
      const end = length < buffer.length || endOfLastLine === 0 ? length : endOfLastLine;
      // Latin-1 maps each byte to one character and back, so all other bytes are written back unchanged.
      const text = buffer.toString("latin1", 0, end);
      const maskedText = redacted(text, { keepsLength: true });
      if (maskedText !== text) writeSync(descriptor, maskedText, offset, "latin1");
      offset += end;
    }
  } finally {
    closeSync(descriptor);
  }
}
