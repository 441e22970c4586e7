// Starts a benchmark or a fuzzer by its name, and passes all further arguments on to it.
import { spawnSync } from "node:child_process";
import { launchables } from "./launch-table.js";

const [group = "", name = "", ...args] = process.argv.slice(2);
const choices = new Map(Object.entries(launchables[group] ?? {}));
const chosen = choices.get(name);

if (chosen === undefined) {
  const rows = [...choices].map(([choice, { description }]) => `  ${choice.padEnd(14)}${description}`);
  const usage = [`Usage: npm run ${group} -- NAME [arguments]`, "", ...rows].join("\n");
  const wantsHelp = name === "--help" || name === "-h";
  if (wantsHelp) console.log(usage);
  else console.error(name === "" ? usage : `There is no "${name}".\n${usage}`);
  process.exit(wantsHelp ? 0 : 254);
}

function runOrExit(command: string, commandArgs: readonly string[], env = process.env): void {
  const { status, error } = spawnSync(command, commandArgs, { stdio: "inherit", env });
  if (error !== undefined) throw error;
  if (status !== 0) process.exit(status ?? 1);
}

// Ctrl-C reaches the child too, which may still have to remove its cluster.
process.on("SIGINT", () => undefined);
if (chosen.needsBuild === true) runOrExit("npm", ["run", "--silent", "build:code"]);
const nodeOptions = `${process.env["NODE_OPTIONS"] ?? ""} ${chosen.nodeOptions ?? ""}`.trim();
// The base refuses to read or judge a history until the extensions are installed.
const install = new URL("../extensions/install.ts", import.meta.url).href;
runOrExit("tsx", ["--import", install, chosen.file, ...args], { ...process.env, NODE_OPTIONS: nodeOptions });
