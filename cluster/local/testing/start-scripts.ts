// Systems whose server runs behind a start script or a supervisor.
import { join } from "node:path";
import type { System } from "../../index.js";

/** Shell scripts: `"$0" "$@"` is the server. */
export const startScripts = {
  "a start script": '"$0" "$@" & wait',
  "a script that leaves it in the background, in a session of its own and with an empty environment":
    'env -i setsid "$0" "$@" &',
  "a supervisor that gives each child a process group of its own": 'set -m; "$0" "$@" & wait',
  "a server beside which others are started all the time":
    'while :; do sleep 0.02 & sleep 0.005; done & exec "$0" "$@"',
} as const;
export type StartScript = keyof typeof startScripts;

/** The same system, started by the script. */
export function startedBy(script: StartScript, system: System): System {
  return {
    ...system,
    launch: (context) => {
      const launch = system.launch(context);
      if (launch.program.kind !== "node") throw new Error("only a system that runs on Node.js");
      const server = join(launch.program.directory, launch.program.entry);
      return {
        ...launch,
        program: { kind: "executable", path: "/bin/sh" },
        args: ["-c", startScripts[script], process.execPath, server, ...launch.args],
      };
    },
  };
}
