// Reads the files of the results folder without trusting them. A crash may have cut one off, and a person or another
// program may have written anything there. Every such problem becomes a `DamagedFile`, whose message names the file, so
// a command can report it, and a listing can show the run as damaged and go on.
import { statSync } from "node:fs";
import { basename } from "node:path";
import * as v from "valibot";
import { InputTooLarge, maxBytesOf, readBounded } from "../../history/index.js";
import { UsageError } from "../../common/index.js";

/** A stored file does not hold what Minos wrote. */
export class DamagedFile extends UsageError {
  /** The message without the file's folder. */
  readonly brief: string;

  /** `problem` continues a sentence that begins with the file's name. */
  constructor(path: string, problem: string, hint = "restore the file, or repeat the run that wrote it") {
    super(`${path} ${problem}`, hint);
    this.brief = `${basename(path)} ${problem}`;
  }
}

/** Calls `read`. If that throws a DamagedFile, returns it instead. Other errors are thrown on. */
export function orDamage<T>(read: () => T): T | DamagedFile {
  try {
    return read();
  } catch (error) {
    if (error instanceof DamagedFile) return error;
    throw error;
  }
}

/**
 * The code of a file system's error, such as `EACCES`, if the file is to blame.
 * Throws the error again if it says nothing about the file, such as a lack of descriptors or memory.
 */
export function codeOfDamage(error: unknown): string {
  const { code } = error as NodeJS.ErrnoException;
  if (code === undefined || ["EMFILE", "ENFILE", "ENOMEM"].includes(code)) throw error;
  return code;
}

/**
 * Calls `read` only if the path is a regular file with content, because reading anything else, such as a pipe, might
 * never end. Throws DamagedFile if it is not, or if `read` fails because of the file.
 */
export function withStoredFile<T>(path: string, read: () => T): T {
  try {
    const status = statSync(path);
    if (!status.isFile()) throw new DamagedFile(path, "is not a regular file");
    if (status.size === 0) throw new DamagedFile(path, "is empty");
    return read();
  } catch (error) {
    if (error instanceof InputTooLarge) throw new DamagedFile(path, `cannot be read: ${error.message}`);
    const code = codeOfDamage(error);
    throw new DamagedFile(path, code === "ENOENT" ? "is missing" : `cannot be read (${code})`);
  }
}

/** Reads a stored file as UTF-8. Throws DamagedFile, also if it has more than `maxBytes`. */
export const readStoredText = (path: string, maxBytes = maxBytesOf.text): string =>
  withStoredFile(path, () => readBounded(path, maxBytes).toString());

/** Parses JSON. Returns undefined if the text is not JSON. */
export function parsedJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Throws DamagedFile if the `version` of a parsed file is below the current one. Content without a version passes. */
export function assertNotOutdated(content: unknown, path: string, currentVersion: number): void {
  if (!v.is(v.object({ version: v.number() }), content) || content.version >= currentVersion) return;
  throw new DamagedFile(path, "was written by an earlier version of Minos", "run it again with this version");
}

/**
 * Reads a JSON file that fits the schema, and keeps its other fields. Throws DamagedFile.
 * For a format that has a `version`, pass the current one, so that an outdated file gets an error that says so.
 */
export function readStored(path: string, schema: v.GenericSchema, currentVersion?: number): unknown {
  const output = parsedJson(readStoredText(path, maxBytesOf.document));
  if (output === undefined) throw new DamagedFile(path, "is cut off or is not JSON");
  if (currentVersion !== undefined) assertNotOutdated(output, path, currentVersion);

  const [issue] = v.safeParse(schema, output, { abortEarly: true }).issues ?? [];
  if (issue === undefined) return output;
  const field = v.getDotPath(issue);
  if (field === null) throw new DamagedFile(path, "does not have the content that Minos writes there");
  throw new DamagedFile(path, issue.input === undefined ? `lacks "${field}"` : `has a wrong value in "${field}"`);
}
