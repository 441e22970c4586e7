// What the hunts of the benchmark test: a release into which bugs were put back, or the payment service.
import { join } from "node:path";
import { packageInfo } from "../../common/index.js";
import { releaseWithBugs } from "./release.js";
import { switchOn } from "./switches.js";
import { bugsOf, readBugTable, systemsWithTable } from "./table.js";

export interface Subject {
  /** The options of `minos hunt` that name the system. */
  readonly options: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  /** The folder in which the hunt starts. Default: the current one. */
  readonly folder?: string;
  /** If the hunt begins with a matrix, which the benchmark leaves out: the shortest budget that has room for one. */
  readonly budgetOfMatrix?: string;
  /** Switches these bugs on. The returned function switches them off, and lists their wrong steps. */
  switchOn(bugs: readonly string[]): ReturnType<typeof switchOn>;
}

export const subjectNames = [...systemsWithTable, "payments"];

/** The bugs that can be put back into a subject. */
export const bugsOfSubject = (name: string): readonly string[] =>
  systemsWithTable.includes(name) ? bugsOf(readBugTable(name)) : [];

/** The first call for a release builds it with its bugs. */
export function subjectNamed(name: string): Subject {
  if (name === "payments") {
    const folder = join(packageInfo().root, "examples", "compose", "payments");
    return { options: [], folder, budgetOfMatrix: "150s", switchOn: () => () => [] };
  }

  const table = readBugTable(name);
  const { systemsFolder, switchFile } = releaseWithBugs(table);
  return {
    options: ["--system", name, "--system-version", table.version],
    environment: { MINOS_SYSTEMS: systemsFolder },
    switchOn: (bugs) => switchOn(switchFile, bugsOf(table), bugs),
  };
}
