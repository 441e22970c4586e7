// Describes the included store on three nodes, of which n2 hangs at each start but its first. It opens no port then.
import { join } from "node:path";
import { store } from "minos-suite";

const hangsAtRestart = 'if [ -e "$MARKER" ]; then exec sleep 3600; fi; : > "$MARKER"; exec "$@"';

export default async () => {
  const { deterministic: _, ...system } = await store();
  return {
    ...system,
    timing: { ...system.timing, loadAfterReturnMs: 500 },
    launch(context) {
      const launch = system.launch(context);
      if (context.node !== "n2") return launch;

      const command = [process.execPath, join(launch.program.directory, launch.program.entry), ...launch.args];
      return {
        ...launch,
        program: { kind: "executable", path: "/bin/sh" },
        args: ["-c", hangsAtRestart, "sh", ...command],
        environment: { ...launch.environment, MARKER: join(context.dataDirectory, "has-started") },
      };
    },
  };
};
