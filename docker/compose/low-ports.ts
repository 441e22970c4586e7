// Lets a relay have a port that only root may take, such as 80, when Minos runs without root.
//
// The engine has that right. So a helper container in this machine's network takes the port at the relay's loopback
// address, and forwards each connection to a free port of the same address, at which the relay listens:
//
//   client --> 127.x.y.z:80 (helper) --> 127.x.y.z:41234 (relay) --> service:80
import { once } from "node:events";
import { createServer } from "node:net";
import { createInterface } from "node:readline";
import { ClusterError, type Address } from "../../cluster/index.js";
import { scriptText } from "../../common/index.js";
import { Images, readEngine, startHelper, startInteractive, type RunInEngine } from "../index.js";

/** Makes the connections to `address` lead to `targetPort` of the same host. Rejects if the port is taken. */
export type ForwardPort = (address: Address, targetPort: number) => Promise<void>;

const answerLimitMs = 10_000;

async function startForwarder(run: RunInEngine) {
  const images = await Images.of(run, new AbortController().signal);
  const image = await images.hostBase();
  const container = await startHelper(run, {
    role: "ports",
    image,
    network: "host",
    memoryMb: 256,
    takesLowPorts: true,
  });

  const command = ["node", "-e", scriptText("docker/scripts/forward-ports.cjs")];
  const action = "start the forwarder of low ports";
  const { requests, answers } = await startInteractive(run.docker, container, { command, action, withErrors: false });
  // A forwarder that has ended gives no answer, which `forwarderFor` reports.
  requests.on("error", () => undefined);
  return { requests, lines: createInterface({ input: answers })[Symbol.asyncIterator]() };
}

/** Whether this process lacks the right to take the port, as opposed to finding it free or taken. */
async function isDenied(port: number): Promise<boolean> {
  const listener = createServer().listen(port, "127.255.255.254");
  try {
    await once(listener, "listening");
    listener.close();
    return false;
  } catch (error) {
    return isDenial(error);
  }
}

export const isDenial = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === "EACCES";

/**
 * Starts the helper container, or returns null if this process may take all of the ports itself. The helper has the
 * run's labels, so it is removed with everything else.
 */
export async function forwarderFor(
  ports: readonly number[],
  { docker, identity }: Pick<RunInEngine, "docker" | "identity">,
): Promise<ForwardPort | null> {
  if (ports.length === 0 || !(await isDenied(Math.min(...ports)))) return null;
  const { requests, lines } = await startForwarder({ docker, identity, engine: await readEngine(docker) });

  return async ({ host, port }, targetPort) => {
    requests.write(`${host} ${port} ${targetPort}\n`);
    const timer = setTimeout(() => requests.destroy(), answerLimitMs);
    // The answers come in the order of the requests, and so do the results of `next`.
    const { value: answer = "the helper that takes low ports has ended" } = await lines.next();
    clearTimeout(timer);
    if (answer !== "ok") throw new ClusterError(answer);
  };
}
