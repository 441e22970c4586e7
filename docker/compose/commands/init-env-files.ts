// Lets the workflow of `minos init` make the files of variables that a project needs, and that its repository lacks.
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { parse, stringify } from "yaml";
import { orElse } from "../../../common/index.js";
import { quoted } from "../../../run/index.js";

type EnvFile = string | { readonly path: string; readonly required?: boolean };
const gitTimeoutMs = 5_000;
const endsOfExamples = [".example", ".sample", ".template", ".dist"];

/** The workflow is written even if Docker Compose is missing, so the files are read without it. */
function envFilesNamedIn(file: string): readonly string[] {
  const { services } = parse(readFileSync(file, "utf8"), { logLevel: "error", merge: true }) as {
    services: Record<string, { readonly env_file?: EnvFile | readonly EnvFile[] } | null>;
  };
  return Object.values(services)
    .flatMap((service) => service?.env_file ?? [])
    .flatMap((entry) => (typeof entry === "string" ? entry : entry.required === false ? [] : entry.path));
}

const isIgnored = (path: string): boolean =>
  spawnSync("git", ["check-ignore", "--quiet", path], { cwd: dirname(path), timeout: gitTimeoutMs }).status === 0;

const scalar = (text: string): string => stringify(text, { lineWidth: 0 }).trimEnd();

/** Returns the lines of the steps, which run in `directory`. No value of such a file goes into the workflow. */
export function envFileSteps(composeFiles: readonly string[], directory: string): readonly string[] {
  const folder = dirname(composeFiles[0] ?? "");
  const named = composeFiles.flatMap((file) => orElse([], () => envFilesNamedIn(file)));
  // Compose takes the values for the file's own variables from `.env`.
  const own = existsSync(resolve(folder, ".env")) ? [".env"] : [];
  const missing = [...new Set([...own, ...named].map((path) => resolve(folder, path)))].filter(isIgnored);

  return missing.flatMap((path) => {
    const name = relative(directory, path);
    const secret = `MINOS_${name
      .toUpperCase()
      .match(/[A-Z\d]+/g)
      ?.join("_")}`;
    const example = endsOfExamples.find((end) => existsSync(path + end) && !isIgnored(path + end));
    if (example !== undefined) return [`- run: ${scalar(`cp ${quoted(name + example)} ${quoted(name)}`)}`];

    return [
      `# TODO: Git ignores this file. Put its text into the secret ${secret}, with made-up keys for your providers.`,
      `- run: ${scalar(`printenv TEXT > ${quoted(name)}`)}`,
      "  env:",
      `    TEXT: \${{ secrets.${secret} }}`,
    ];
  });
}
