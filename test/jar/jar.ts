// Builds the variants of Jar, a small store in Go, and runs Minos on them. README.md describes Jar.
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { copyFileSync, cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync } from "node:fs";
import { readFileSync, renameSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { findProgram } from "../../cluster/index.js";
import { minos, temporaryFolder, type Ended } from "../testing/minos.js";

const here = fileURLToPath(new URL(".", import.meta.url));

/** The path of a file in this folder, such as `compose/one.yaml`. */
export const jarFile = (name: string): string => join(here, name);

const filesIn = (folder: string): string[] => readdirSync(jarFile(folder)).map((name) => jarFile(join(folder, name)));
const variantsIn = (folder: string): string[] => filesIn(folder).map((path) => basename(path, ".patch"));

const variantFolders = ["right", "wrong", "rare"];

/** The variants that keep their promises, and those with one mistake each. */
export const rightVariants: readonly string[] = ["plain", ...variantsIn("right")];
export const wrongVariants: readonly string[] = variantsIn("wrong");

/** The options that name Jar as a module, and those that name its client in Python. */
export const jarModule = ["--system", jarFile("system.mjs")] as const;
export const jarClient = ["--client", `python3 ${jarFile("compose/client.py")}`] as const;

/** The folder's name depends on the sources, so a changed source is never tested by an old program. */
function folderOfPrograms(): string {
  const hash = createHash("sha256");
  for (const path of ["server", ...variantFolders].flatMap(filesIn)) hash.update(readFileSync(path));
  return process.env["JARS"] ?? resolve(".cache/jar", hash.digest("hex").slice(0, 12));
}

/** Builds the variant unless it exists, and returns the path of its program. `a+b` has both patches. It needs Go. */
export function jarProgram(variant: string): string {
  const path = join(folderOfPrograms(), variant);
  if (existsSync(path)) return path;
  const cwd = mkdtempSync(join(tmpdir(), "minos-jar-"));
  try {
    cpSync(jarFile("server"), cwd, { recursive: true });
    for (const patch of variant === "plain" ? [] : variant.split("+")) {
      const folder = variantFolders.find((name) => variantsIn(name).includes(patch));
      execFileSync("git", ["apply", "--unidiff-zero", jarFile(`${folder}/${patch}.patch`)], { cwd });
    }
    mkdirSync(join(path, ".."), { recursive: true });
    const env = { ...process.env, CGO_ENABLED: "0", GOTOOLCHAIN: "local" };
    // Another file of tests may build the same variant at the same time.
    const unfinished = `${path}.${process.pid}`;
    execFileSync("go", ["build", "-trimpath", "-ldflags=-s -w", "-o", unfinished, "."], { cwd, env });
    renameSync(unfinished, path);
    return path;
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}

/** Builds the image that the files in `compose/` name, with all variants. It needs Go and a static busybox. */
export function buildJarImage(): void {
  const busybox = findProgram("busybox");
  if (busybox === null) throw new Error("busybox is missing; run docker/prepare.sh --systems");
  const folder = mkdtempSync(join(tmpdir(), "minos-jar-"));
  try {
    for (const variant of [...rightVariants, ...wrongVariants])
      copyFileSync(jarProgram(variant), join(folder, variant));
    copyFileSync(busybox, join(folder, "busybox"));
    for (const name of ["sh", "sleep"]) symlinkSync("busybox", join(folder, name));
    execFileSync("docker", [
      "build",
      "--quiet",
      "--tag",
      "minos.local/jar",
      "--file",
      jarFile("compose/Dockerfile"),
      folder,
    ]);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Runs `minos run --json` on this variant as a module, in a folder of the test's own. */
export function runJar(variant: string, args: readonly string[]): Promise<Ended> {
  const environment = { JARS: join(jarProgram(variant), "..") };
  return minos(["run", "--json", ...jarModule, "--set", `variant=${variant}`, ...args], {
    cwd: temporaryFolder(),
    environment,
  });
}

/** Runs `minos run --json` on a file in `compose/`, with the client in Python. Call `buildJarImage` first. */
export function runJarInCompose(
  file: string,
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
): Promise<Ended> {
  const compose = ["--compose", jarFile(`compose/${file}`)];
  return minos(["run", "--json", ...compose, ...jarClient, ...args], { cwd: temporaryFolder(), environment });
}
