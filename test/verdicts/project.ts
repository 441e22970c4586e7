// Gives a test its own copy of a folder of programs, in which it runs the built command as a user would.
import { cpSync, mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { join, resolve } from "node:path";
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

const standIns = { IMAGE_PREFIX: "minos.local/stand-in/", PYTHON_IMAGE: "minos.local/stand-in/python:3.15-slim" };

/** Copies the folder `programs/NAME`. The copy is removed when the test ends. */
export function projectOf(name: string): Project {
  const folder = temporaryFolder();
  cpSync(join("test/verdicts/programs", name), folder, { recursive: true });

  // Only this folder's module imports the library. In the others, the link would become part of a compose project.
  if (name === "stores") {
    mkdirSync(join(folder, "node_modules"));
    symlinkSync(resolve("."), join(folder, "node_modules/minos-suite"));
  }

  const start: Project["start"] = (args, environment) =>
    startMinos(args, { cwd: folder, environment: { ...standIns, ...environment } });
  return {
    folder,
    start,
    minos: (args, environment) => start(args, environment).ended,
    verdict: () => JSON.parse(readFileSync(join(folder, "results/latest/verdict.json"), "utf8")) as Verdict,
  };
}

/** The arguments that test `programs/local/NAME.py` on one local node. `options` are separated by spaces. */
export function onLocalNode(command: "run" | "hunt", name: string, options: string): readonly string[] {
  const seed = options.includes("--seed ") ? "" : "--seed 1";
  const words = `--system ./system.mjs --set app=${name} --on local --nodes 1 --rate 20 ${seed} ${options}`;
  return [command, "--client", `python3 -BS ${name}.py`, ...words.trim().split(/ +/)];
}

/** The arguments that test `programs/stores/NAME.py` on local nodes. `options` are separated by spaces. */
export function onLocalStore(command: "run" | "hunt", name: string, options: string): readonly string[] {
  const words = `--system ./system.mjs --set case=${name} --on local --seed 1 ${options}`;
  return [command, ...words.trim().split(" ")];
}
