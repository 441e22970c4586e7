// The temporary project in which the commands behind the pictures and the samples run, as they would for a user.
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, readFileSync, realpathSync, rmSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { cacheFolder } from "../../cluster/real/private-folder.js";

// The commands inherit these variables. The second one stands in the reports in the place of the host's name.
process.env["MINOS_COMMAND"] = "minos";
process.env["MINOS_MACHINE"] = "example";

export const minosScript = resolve("dist/cli/main.js");

export class Project {
  readonly folder = realpathSync(mkdtempSync(join(tmpdir(), "minos-screenshots-")));

  constructor() {
    cpSync("examples", this.path("examples"), { recursive: true });
  }

  path(...names: readonly string[]): string {
    return resolve(this.folder, ...names);
  }

  textOf(file: string): string {
    return readFileSync(this.path(file), "utf8");
  }

  /** Runs a script with Node.js, and returns its standard output. Throws if it ends with another exit code. */
  node(script: string, args: string, exitCode = 0): string {
    const { status, stdout, stderr } = spawnSync(process.execPath, [resolve(script), ...args.split(" ")], {
      cwd: this.folder,
      encoding: "utf8",
    });
    if (status !== exitCode) throw new Error(`"${args}" ended with ${status}, not ${exitCode}:\n${stdout}${stderr}`);
    return stdout;
  }

  minos(args: string, exitCode?: number): string {
    return this.node(minosScript, args, exitCode);
  }

  /**
   * Takes the paths of this machine out of a text. A path in the project becomes relative to the folder in which its
   * command ran, and the others become what a user with the default settings would see.
   */
  withoutLocalPaths(text: string, workingFolder = this.folder): string {
    const systemsFolder = resolve(process.env["MINOS_SYSTEMS"] || join(cacheFolder(), "systems"));
    // The compose examples put this prefix before the names of their images, and it may name a private registry.
    const imagePrefix = process.env["IMAGE_PREFIX"];

    const result = (imagePrefix ? text.replaceAll(imagePrefix, "${IMAGE_PREFIX}") : text)
      .replaceAll(`${workingFolder}/`, "")
      .replaceAll(workingFolder, ".")
      .replaceAll(`${systemsFolder}/`, "~/.cache/minos/systems/")
      .replaceAll(`${resolve(".")}/`, "node_modules/minos-suite/")
      .replaceAll(`${homedir()}/`, "~/");

    this.assertNoLocalPaths(result);
    return result;
  }

  assertNoLocalPaths(text: string): void {
    const path = [this.folder, resolve("."), `${homedir()}/`].find((local) => text.includes(local));
    if (path !== undefined) throw new Error(`the result would show the path ${path}`);
  }

  remove(): void {
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/** The files that a job has made, each under its path in the repository. */
export type Files = Readonly<Record<string, string | Buffer>>;
