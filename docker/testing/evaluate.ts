// Runs programs and dials addresses from inside the containers of a run.
import { connectEngine } from "../engine.js";
import { containerOf } from "./boot.js";
import { runInside } from "./run-inside.js";

/** Runs a Node.js program inside a container and returns its standard output. */
export async function evaluate(runId: string, what: string, program: string): Promise<string> {
  const { container } = await containerOf(runId, what);
  return (await runInside(connectEngine(), container, ["node", "-e", program])).trim();
}

/** Dials each target from inside a container. Each result is "connected" or an error code. */
export async function dial(
  runId: string,
  what: string,
  targets: readonly { readonly host: string; readonly port: number }[],
): Promise<readonly string[]> {
  const output = await evaluate(
    runId,
    what,
    `const attempt = ({ host, port }) => new Promise((resolve) => {
       const socket = require("net").connect({ host, port });
       socket.on("connect", () => resolve("connected")).on("error", (error) => resolve(error.code));
       setTimeout(() => resolve("silence"), 1500);
     });
     Promise.all(${JSON.stringify(targets)}.map(attempt)).then((all) => { console.log(all.join()); process.exit(); });`,
  );
  return output.split(",");
}
