// Tells from an executable file which runtime it is, so that a panic in a shared log is paired with a process that can
// have written it (process-ends.ts). The name of the file is weak evidence: a server in Go may be called `node`, and
// uWSGI prints the tracebacks of Python.
//
// An ELF file names its sections, and the symbols that it imports or exports, in tables of strings. A runtime has a
// name there that other programs lack. The tracer that holds threads asks a narrower question, which is whether the
// program is nothing but a runtime (../interceptor/program/holds/functions.h).
import { closeSync, openSync, readSync, statSync } from "node:fs";

/** The names that give each runtime away. A key is the usual name of its executable, which `panics.ts` matches. */
const marksByRuntime = {
  python: ["Py_BytesMain", "Py_Main", "Py_Initialize", "Py_InitializeEx", "Py_InitializeFromConfig"],
  java: ["JLI_Launch", "JNI_CreateJavaVM"],
  node: ["_ZN4node5StartEiPPc"],
  ruby: ["ruby_run_node", "ruby_init"],
  php: ["php_module_startup"],
  beam: ["enif_alloc"],
  go: [".go.buildinfo", ".gopclntab"],
} as const;

/** The places of the fields in a 64-bit ELF file, from elf(5). */
const fileHeader = { bytes: 64, sectionsOffset: 40, sectionCount: 60, namesSection: 62 } as const;
const sectionHeader = { bytes: 64, type: 4, offset: 24, size: 32, link: 40 } as const;
const littleEndianElf64 = Buffer.from("\u007FELF\u0002\u0001", "latin1");
const typeOfDynamicSymbols = 11;
/** No more than this is read at once. The names in Node.js take about 5 MB. */
const maxReadBytes = 16 * 2 ** 20;

/** The answers so far, by the identity of the file. A start script may fail in the same few programs very often. */
const knownFiles = new Map<string, string | undefined>();

/** Returns a key of `marksByRuntime`, or undefined if the file cannot be read or shows none of them. */
export function runtimeOfFile(path: string): string | undefined {
  try {
    const stats = statSync(path);
    if (!stats.isFile()) return undefined;

    const identity = `${stats.dev} ${stats.ino} ${stats.mtimeMs}`;
    if (!knownFiles.has(identity)) knownFiles.set(identity, runtimeIn(stringTablesOf(path)));
    return knownFiles.get(identity);
  } catch {
    // The file may be gone, damaged, or hidden in the container of another user.
    return undefined;
  }
}

function runtimeIn(tables: readonly Buffer[]): string | undefined {
  const hasName = (name: string): boolean => tables.some((table) => table.includes(`\0${name}\0`));
  return Object.entries(marksByRuntime).find(([, marks]) => marks.some(hasName))?.[0];
}

/** Reads the names of the sections and of the dynamic symbols. Throws if the file is damaged. */
function stringTablesOf(path: string): readonly Buffer[] {
  const file = openSync(path, "r");
  function read(offset: bigint, bytes: number): Buffer {
    const buffer = Buffer.alloc(Math.min(bytes, maxReadBytes));
    return buffer.subarray(0, readSync(file, buffer, 0, buffer.length, offset));
  }

  try {
    const header = read(0n, fileHeader.bytes);
    if (header.indexOf(littleEndianElf64) !== 0) return [];

    const count = header.readUInt16LE(fileHeader.sectionCount);
    const headers = read(header.readBigUInt64LE(fileHeader.sectionsOffset), count * sectionHeader.bytes);
    const sections = Array.from({ length: count }, (_, index) => headers.subarray(index * sectionHeader.bytes));
    const symbols = sections.find((section) => section.readUInt32LE(sectionHeader.type) === typeOfDynamicSymbols);
    const indexes = [header.readUInt16LE(fileHeader.namesSection), symbols?.readUInt32LE(sectionHeader.link)];

    return sections
      .filter((_, index) => indexes.includes(index))
      .map((table) => read(table.readBigUInt64LE(sectionHeader.offset), table.readUInt32LE(sectionHeader.size)));
  } finally {
    closeSync(file);
  }
}
