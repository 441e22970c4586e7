// Keeps secrets out of the logs in a run's folder at every moment, so that a killed run leaves none either.
//
// A mask could hide the very line that shows a crash. So a node writes its *original log* into a private temporary
// folder, and whatever judges the run reads that. The run's folder gets a copy:
//
//   node ──► original log ──► crashes, assertions, snapshots, known bugs
//                 └── masked, in whole lines ──► nodes/n1/log.txt ──► the report, `minos logs`
//
// A mask is as long as its text, so an offset means the same in both files. A system that comes with Minos gets no
// secret of the user, so its log in the run's folder is the original.
import { appendFileSync, closeSync, fstatSync, mkdirSync, mkdtempSync, openSync, readSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { isWithin, messageOf, orElse } from "../../common/index.js";
import { mayMeetSecrets, redacted, withholdLoggedSecrets } from "../../history/index.js";
import { scratchFolder } from "./private-folder.js";

/** Masks whole lines of a log, and keeps their length. `secretsOfLog` collects the secrets that this log has shown. */
export function maskedLines(lines: Buffer, secretsOfLog?: Set<string>): Buffer {
  // Latin-1 maps each byte to one character and back, so all other bytes stay as they are.
  const text = lines.toString("latin1");
  withholdLoggedSecrets(text, secretsOfLog);
  return Buffer.from(redacted(text, { keepsLength: true }), "latin1");
}

/** The path of each original log, by the path of its copy. */
const originals = new Map<string, string>();

/** The file to which the output for this log is written, and from which it is judged. */
export const originalLogOf = (path: string): string => originals.get(resolve(path)) ?? path;

/** Removes the original logs of the run in this folder. Call this when nothing is left to judge. */
export function removeOriginalLogs(runFolder: string): void {
  for (const [path, original] of originals) {
    if (!isWithin(path, runFolder)) continue;
    originals.delete(path);
    rmSync(dirname(original), { recursive: true, force: true });
  }
}

/** Masking blocks the event loop, so one step takes at most this much. The copy of a flood catches up at the end. */
const pieceBytes = 2 ** 17;
/** That takes a second for about 10 MB, and nothing can interrupt it. So the rest of a larger flood is left out. */
const maxCatchUpBytes = 16 * 2 ** 20;

export class MaskedLog {
  /** The descriptor of the original. Null if there is nothing to mask, and after `close`. */
  #original: number | null = null;
  #copiedBytes = 0;
  readonly #secrets = new Set<string>();

  /** `path` is the log in the run's folder. `onProblem` is called once if that file cannot be written, or is cut. */
  constructor(
    private readonly path: string,
    private readonly onProblem: (detail: string) => void,
  ) {
    if (!mayMeetSecrets()) return;

    // On Windows, where only Maelstrom programs run, the temporary folder belongs to the user.
    const folder = process.platform === "win32" ? mkdtempSync(join(tmpdir(), "minos-log-")) : scratchFolder("log");
    const original = join(folder, basename(path));
    this.#original = openSync(original, "a+");
    originals.set(resolve(path), original);

    mkdirSync(dirname(path), { recursive: true });
    appendFileSync(path, "");
  }

  /** Copies the next piece, and returns whether there was one. With `hasEnded`, an unfinished line counts too. */
  copy(hasEnded = false): boolean {
    if (this.#original === null) return false;

    try {
      const piece = this.#nextPiece(this.#original, hasEnded);
      if (piece.length > 0) appendFileSync(this.path, maskedLines(piece, this.#secrets));
      this.#copiedBytes += piece.length;
      return piece.length > 0;
    } catch (error) {
      this.#release();
      this.onProblem(`${this.path} is cut short: ${messageOf(error)}`);
      return false;
    }
  }

  /** Copies what is left. The original stays until `removeOriginalLogs`, or until this process ends. */
  close(maxBytes = maxCatchUpBytes): void {
    const lastByte = this.#copiedBytes + maxBytes;
    while (this.#copiedBytes < lastByte && this.copy(true)) continue;

    const leftBytes = this.#original === null ? 0 : fstatSync(this.#original).size - this.#copiedBytes;
    this.#release();
    if (leftBytes <= 0) return;

    const why = `its last ${Math.ceil(leftBytes / 2 ** 20)} MiB came faster than Minos can mask secrets`;
    orElse(undefined, () => appendFileSync(this.path, `\nMinos has cut this log here: ${why}.\n`));
    this.onProblem(`${this.path} is cut short: ${why}`);
  }

  /** A secret must not be split, so a piece ends with a line, or in an endless line with a word. */
  #nextPiece(original: number, hasEnded: boolean): Buffer {
    const unreadBytes = fstatSync(original).size - this.#copiedBytes;
    // A script that writes to `/dev/stderr` with `>` empties the file.
    if (unreadBytes < 0) this.#copiedBytes = 0;
    if (unreadBytes <= 0) return Buffer.alloc(0);

    const buffer = Buffer.allocUnsafe(Math.min(pieceBytes, unreadBytes));
    const bytes = buffer.subarray(0, readSync(original, buffer, 0, buffer.length, this.#copiedBytes));
    const endOfLines = bytes.lastIndexOf("\n") + 1;
    if (bytes.length < pieceBytes) return hasEnded ? bytes : bytes.subarray(0, endOfLines);

    const endOfWords = Math.max(bytes.lastIndexOf(" "), bytes.lastIndexOf(",")) + 1;
    return bytes.subarray(0, endOfLines || endOfWords || pieceBytes);
  }

  #release(): void {
    if (this.#original !== null) closeSync(this.#original);
    this.#original = null;
  }
}
