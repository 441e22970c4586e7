// Starts a database of this machine for one file of tests, in a temporary folder and on a free port.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { host } from "./refusing-relay.js";

type Command = readonly [program: string, ...args: string[]];

/** PostgreSQL and MariaDB refuse to run as root. */
const nobody = 65_534;
const user = process.getuid?.() === 0 ? { uid: nobody, gid: nobody } : {};

/** The commands run in the folder. The server may not be listening yet when this resolves. */
export async function startServer(commandOf: (port: number) => Command, setUp?: Command) {
  const cwd = mkdtempSync(join(tmpdir(), "minos-server-"));
  chmodSync(cwd, 0o777);
  if (setUp !== undefined) execFileSync(setUp[0], setUp.slice(1), { ...user, cwd, stdio: "pipe" });

  const placeholder = createServer();
  await once(placeholder.listen(0, host), "listening");
  const { port } = placeholder.address() as AddressInfo;
  await once(placeholder.close(), "close");

  const [program, ...args] = commandOf(port);
  const server = spawn(program, args, { ...user, cwd, stdio: "ignore" });
  const exited = once(server, "exit");
  async function stop(): Promise<void> {
    server.kill("SIGQUIT");
    await exited;
    rmSync(cwd, { recursive: true, force: true });
  }
  return { port, stop };
}
