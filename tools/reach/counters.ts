// Builds a release with a counter at each fix, and reads those counters.
//
// All nodes map one file, which has a 64-bit number for each fix. So a hit costs no system call, and a kill loses none.
// The program lies in a folder of this benchmark, so no ordinary run of Minos ever starts it.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { FixTable } from "./table.js";

/** Nodes may run as another user and with a /dev/shm of their own, so their counters must lie in a public folder. */
const benchFolder = "/var/tmp/minos-reach-bench";
const bytesPerCounter = 8;

/** A release that counts. */
export interface CountingRelease {
  /** The value of `MINOS_SYSTEMS` with which Minos finds the release. */
  readonly systemsFolder: string;
  reset(): void;
  /** How often the situation of each fix has come about since the reset, in the order of the table. */
  hits(): readonly number[];
}

/** Builds the release unless that has been done for the same table. It needs Go, and takes a minute or two. */
export function countingRelease(table: FixTable): CountingRelease {
  const hash = createHash("sha256").update(JSON.stringify(table)).digest("hex").slice(0, 12);
  const systemsFolder = join(benchFolder, hash);
  const counterFile = join(systemsFolder, "counters");
  const program = join(systemsFolder, table.system, table.version, table.program);

  if (!existsSync(program)) {
    console.error(`building ${table.system} ${table.version} with ${table.fixes.length} counters`);
    const sources = join(systemsFolder, "sources");
    const mainModule = copyModules(table, sources);
    insertCounters(table, sources, counterFile);
    go(mainModule, "build", "-mod=mod", "-buildvcs=false", `-tags=${table.tags}`, "-o", program, ".");
    rmSync(sources, { recursive: true });
  }

  return {
    systemsFolder,
    reset() {
      writeFileSync(counterFile, Buffer.alloc(bytesPerCounter * table.fixes.length));
      chmodSync(counterFile, 0o666);
    },
    hits() {
      const bytes = readFileSync(counterFile);
      return table.fixes.map((_, index) => Number(bytes.readBigUInt64LE(bytesPerCounter * index)));
    },
  };
}

const go = (cwd: string, ...args: readonly string[]): string =>
  execFileSync("go", args, { cwd, encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });

/** Makes writable copies of the modules, and lets the program use them. Returns the folder of the program. */
function copyModules({ modules }: FixTable, sources: string): string {
  rmSync(sources, { recursive: true, force: true });
  mkdirSync(sources, { recursive: true });
  for (const { shortName, module } of modules) {
    const download = JSON.parse(go(sources, "mod", "download", "-json", module)) as { readonly Dir: string };
    execFileSync("cp", ["-r", "--no-preserve=mode", download.Dir, join(sources, shortName)]);
  }

  const [main, ...libraries] = modules;
  const mainFolder = join(sources, main?.shortName ?? "");
  const goMod = JSON.parse(go(mainFolder, "mod", "edit", "-json")) as { Replace?: { Old: { Path: string } }[] };

  // A module's own replacements name other folders of its repository, which a download does not have.
  for (const { Old } of goMod.Replace ?? []) go(mainFolder, "mod", "edit", `-dropreplace=${Old.Path}`);
  for (const { shortName, module } of libraries)
    go(mainFolder, "mod", "edit", `-replace=${module.replace(/@.*/, "")}=../${shortName}`);
  return mainFolder;
}

/** Each counter joins the line of its statement, so the line numbers of the other fixes stay right. */
function insertCounters({ fixes }: FixTable, sources: string, counterFile: string): void {
  for (const [index, fix] of fixes.entries()) {
    const path = join(sources, fix.file);
    const source = readFileSync(path, "utf8");

    const call = `countFix(${index}, ${fix.condition}); `;
    const lines = source.split("\n").map((line, at) => (fix.lines.includes(at + 1) ? call + line : line));
    writeFileSync(path, lines.join("\n"));

    const packageClause = /^package \w+/m.exec(source)?.[0] ?? "";
    writeFileSync(join(dirname(path), "count_fix.go"), packageClause + counterSource(counterFile, fixes.length));
  }
}

/** A node that cannot count ends at once, because its zeros would look like a result. */
const counterSource = (counterFile: string, fixCount: number): string => `

import (
	"sync/atomic"
	"syscall"
	"unsafe"
)

var fixCounters = mapFixCounters()

func mapFixCounters() []byte {
	file, err := syscall.Open(${JSON.stringify(counterFile)}, syscall.O_RDWR|syscall.O_CLOEXEC, 0)
	if err != nil {
		panic(err)
	}
	defer syscall.Close(file)

	bytes, err := syscall.Mmap(file, 0, ${bytesPerCounter * fixCount}, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	if err != nil {
		panic(err)
	}
	return bytes
}

func countFix(index int, isHit bool) {
	if isHit {
		atomic.AddUint64((*uint64)(unsafe.Pointer(&fixCounters[${bytesPerCounter}*index])), 1)
	}
}
`;
