// Runs Minos on the small stores of this folder. README.md describes them.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { fileURLToPath } from "node:url";
import type { Verdict } from "../../checker/index.js";
import { HostFiles } from "../../docker/host-files.js";
import { connectEngine, imageLabelsOf, Images, newIdentity, packetToolFiles, readEngine } from "../../docker/index.js";
import { documentOf, lenientPlan, minos, temporaryFolder, type Ended } from "../testing/minos.js";

const here = fileURLToPath(new URL(".", import.meta.url));

/** The path of a file in this folder, such as `known.yaml`. */
export const smallStoreFile = (name: string): string => join(here, name);

/** The system's own Python. A version manager's `python3` is a shell script, which starts slowly and fits in no image. */
export const python = "/usr/bin/python3";

/** The folder of Python's standard library, which an image needs beside `python`. */
export function standardLibrary(): string {
  const printLibrary = "import sysconfig; print(sysconfig.get_path('stdlib'))";
  return execFileSync(python, ["-c", printLibrary], { encoding: "utf8" }).trim();
}

/** The image that compose.yml names by default. */
export const pythonImage = "minos.local/python";

/** Builds `pythonImage` from this machine's Python, its standard library and `sh`, unless the image exists. */
export async function buildPythonImage(): Promise<void> {
  const existingImage = execFileSync("docker", ["images", "--quiet", pythonImage], { encoding: "utf8" });
  if (existingImage !== "") return;

  const files = await HostFiles.of([python, standardLibrary(), "/bin/sh"]);

  const importer = spawn("docker", ["import", "--change", "ENV PATH=/usr/bin:/bin", "-", pythonImage], {
    stdio: ["pipe", "ignore", "inherit"],
  });
  const closed = once(importer, "close");
  await pipeline(files.archive(), importer.stdin);
  await closed;
  if (importer.exitCode !== 0) throw new Error(`docker import ended with the code ${importer.exitCode}`);
}

/** Builds an image that also has iproute2 and iptables, for programs that configure their network. Returns its name. */
export async function networkImage(): Promise<string> {
  const docker = connectEngine();
  const labels = imageLabelsOf(newIdentity("tests"));
  const images = new Images(docker, await readEngine(docker), labels, null, new AbortController().signal);
  const networkTools = ["ip", "tc", "iptables-legacy", ...packetToolFiles()];
  return images.withOnly("python-network", [python, standardLibrary(), "/bin/sh", ...networkTools]);
}

/** The options that start `VARIANT.py` as a local process. */
export function asLocalProcess(variant: string): readonly string[] {
  return ["--system", smallStoreFile("system.mjs"), "--set", `variant=${variant}`];
}

/** The options that start `VARIANT.py` as the service of a compose file. Call `buildPythonImage` first. */
export function asComposeService(variant: string): readonly string[] {
  const client = `${python} ${smallStoreFile("client.py")}`;
  return [
    "--compose",
    smallStoreFile("compose.yml"),
    "--client",
    client,
    "--set",
    `VARIANT=${variant}`,
    "--rate",
    "100",
  ];
}

/** The options of a short run with these faults, one after the other. The test's strength does not count. */
export function underFaults(...kinds: readonly ("kill" | "power-cut")[]): readonly string[] {
  const gapMs = 3_500;
  const faults = kinds.map((kind, index) => ({
    kind,
    target: { by: "all" },
    at_ms: 1_000 + gapMs * index,
    for_ms: 50,
    glitch: true,
  }));
  return lenientPlan({ faults, time_limit_ms: 500 + gapMs * kinds.length });
}

/** Runs a command of Minos, such as `["hunt", ...asLocalProcess("store")]`, in a folder of the test's own. */
export function minosOnSmallStore(args: readonly string[], cwd = temporaryFolder()): Promise<Ended> {
  return minos(args, { cwd, environment: { PYTHON: python } });
}

/** The part of the document of `minos run --json` that these tests read. */
export interface RunResult extends Pick<
  Verdict,
  "valid" | "summary" | "violations" | "unknown" | "warnings" | "tested"
> {
  readonly directory: string;
  readonly not_tested: Verdict["notTested"];
}

/** Runs `minos run --json --seed 1` with these options, and returns its document. `wrapper` is as for `startMinos`. */
export async function runSmallStore(args: readonly string[], wrapper: readonly string[] = []): Promise<RunResult> {
  const options = { cwd: temporaryFolder(), environment: { PYTHON: python }, wrapper };
  const ended = await minos(["run", "--json", "--seed", "1", ...args], options);
  return documentOf(ended) as unknown as RunResult;
}
