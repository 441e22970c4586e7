// A user's project around the server in register/, for the real backends.
import { copyFileSync, cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { linkMinos } from "../pages/project.js";
import { temporaryFolder } from "../testing/minos.js";
import type { Project } from "./reader.js";

/** `fields` are those of `minos.yaml` that name the system. */
export function registerProject(fields: Readonly<Record<string, string>>): Project {
  const cwd = temporaryFolder();
  const server = join(cwd, "register/server.mjs");
  linkMinos(cwd);
  cpSync("test/printed-commands/register", join(cwd, "register"), { recursive: true });
  copyFileSync("test/main-path/server/ask.mjs", join(cwd, "register/ask.mjs"));

  const load = { nemesis: "restarts", rate_per_s: 40, concurrency: 2, keys: 2 };
  writeFileSync(join(cwd, "minos.yaml"), JSON.stringify({ ...fields, ...load }));

  return {
    cwd,
    classes: ["stale read", "lost write"],
    firstCommands: {
      run: "minos run --seed 1",
      campaign: "minos campaign --seed 1..2 --parallel 1",
      hunt: "minos hunt --seed 1 --runs 1 --speed 1 --shrink-budget 5m",
    },
    fix: async () => writeFileSync(server, readFileSync(server, "utf8").replace("hasBug = true", "hasBug = false")),
  };
}
