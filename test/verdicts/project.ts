// Gives a test its own copy of a folder of programs, in which it runs the built command as a user would.
import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Verdict } from "../../checker/index.js";
import { startMinos, temporaryFolder, type Ended, type Started } from "../testing/minos.js";

type Environment = Readonly<Record<string, string>>;

export interface Project {
  readonly folder: string;
  start(args: readonly string[], environment?: Environment): Started;
  minos(args: readonly string[], environment?: Environment): Promise<Ended>;
  /** Reads the verdict of the latest single run. */
  verdict(): Verdict;
}

const standIns = { IMAGE_PREFIX: "minos.local/stand-in/", PYTHON_IMAGE: "minos.local/stand-in/python:3.11-slim" };

/** Copies the folder `programs/NAME`. The copy is removed when the test ends. */
export function projectOf(name: string): Project {
  const folder = temporaryFolder();
  cpSync(join("test/verdicts/programs", name), folder, { recursive: true });

  const start: Project["start"] = (args, environment) =>
    startMinos(args, { cwd: folder, environment: { ...standIns, ...environment } });
  return {
    folder,
    start,
    minos: (args, environment) => start(args, environment).ended,
    verdict: () => JSON.parse(readFileSync(join(folder, "store/latest/verdict.json"), "utf8")) as Verdict,
  };
}

/** The arguments that test `programs/local/NAME.py` on one local node. `options` are separated by spaces. */
export function onLocalNode(command: "run" | "hunt", name: string, options: string): readonly string[] {
  const words = `--system ./system.mjs --set app=${name} --on local --nodes 1 --seed 1 --rate 20 ${options}`;
  return [command, "--client", `python3 -BS ${name}.py`, ...words.trim().split(" ")];
}
