// Reads a history file for `minos check` and `minos report`. The base knows only Minos' own format, and asks the
// extensions about all others.
import { installedExtensions } from "../../common/index.js";
import {
  readOwnHistory,
  type MalformedHistory,
  type HistoryDocument,
  type ReadOptions,
  type Source,
  type WrittenFormats,
} from "../../history/index.js";
import type { DocumentSettings, JudgedDocument } from "./judge-document.js";

export interface FileFormats extends WrittenFormats {
  /** The values of `--format` that the extension reads. */
  readonly names: readonly string[];
  /** The names of the files in a run's folder that each hold its whole history, with the most useful one first. */
  readonly fileNamesOfRun: readonly string[];
  /** In any other folder, each file with one of these endings is taken for a history. */
  readonly endings: readonly string[];
  /** Whether the files of a folder together are one history. */
  readonly isHistoryFolder: (folder: string) => boolean;
  /** Reads an open file, or the folder of this path. Returns null to leave it to another reader. */
  readonly read: (from: Source | string, options: ReadOptions) => FileDocument | MalformedHistory | null;
}

/** A history that is kept in a form of its own, and so brings its own judge. */
export interface SelfJudgingDocument {
  /** The size of the history in words, such as "12 transactions". */
  readonly size: string;
  readonly judge: (settings: DocumentSettings) => JudgedDocument;
}

export type FileDocument = HistoryDocument | SelfJudgingDocument;

const ownFormat = {
  names: ["jsonl"],
  fileNamesOfRun: ["history.jsonl"],
  endings: [".jsonl"],
};

const otherFormats = (): readonly FileFormats[] =>
  installedExtensions<{ formats: FileFormats }>().flatMap(({ formats }) => formats ?? []);

/** One of the lists of `FileFormats`, with the entry of Minos' own format first. */
export const ofAllFormats = (list: "names" | "fileNamesOfRun" | "endings"): readonly string[] =>
  [ownFormat, ...otherFormats()].flatMap((formats) => formats[list]);

export const isHistoryFolder = (folder: string): boolean =>
  otherFormats().some((formats) => formats.isHistoryFolder(folder));

/** What the first extension that knows the format of a file or a folder makes of it. Null if none knows it. */
export function readOtherFormat(from: Source | string, options: ReadOptions): FileDocument | MalformedHistory | null {
  for (const { read } of otherFormats()) {
    const document = read(from, options);
    if (document !== null) return document;
  }
  return null;
}

/** Reads an open file in any format. Throws InputTooLarge if the history does not fit in memory. */
export const readAnyFormat = (source: Source, options: ReadOptions): FileDocument | MalformedHistory =>
  readOtherFormat(source, options) ?? readOwnHistory(source, options);
