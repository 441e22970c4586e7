// Finds out where the Docker engine runs, seen from this process.
import { statSync } from "node:fs";
import { hostname, release } from "node:os";
import { readText } from "../../../cluster/index.js";
import { orElse } from "../../../common/index.js";
import { callEngine, connectEngine, engineVariables, startTimeout } from "../../index.js";
import { defaultSocket } from "./contract.js";
import { ownContainer } from "./image.js";

export interface EnginePlace {
  /** Whether the engine shares this process's kernel and network, so that its containers can be dialled from here. */
  readonly isHere: boolean;
  /** The path by which the engine itself knows its socket. */
  readonly socket: string;
  /** In the containers of a rootless engine, root stands for the user. */
  readonly isRootless: boolean;
}

interface EngineDescription {
  readonly Name: string;
  readonly KernelVersion: string;
  readonly SecurityOptions?: readonly string[] | null;
}

/** Rejects with ClusterError if no engine answers. */
export async function placeOfEngine(): Promise<EnginePlace> {
  const describe = () => connectEngine().info() as Promise<EngineDescription>;
  const { Name, KernelVersion, SecurityOptions } = await callEngine("describe itself", describe, startTimeout);

  const address = engineVariables().DOCKER_HOST ?? `unix://${defaultSocket}`;
  const socket = /^unix:\/\/(.+)/.exec(address)?.[1];
  const sharesKernel = KernelVersion === release();
  const isRootless = SecurityOptions?.includes("name=rootless") === true;

  // After `docker run`, this process sees the socket of a rootless engine at another path than the engine does.
  const container = isRootless ? await ownContainer() : undefined;
  const outerSocket = container?.Mounts.find(({ Destination }) => Destination === socket)?.Source;
  return {
    isHere: sharesKernel && Name === hostname() && (socket === undefined || listensInOwnNetwork(socket)),
    socket: sharesKernel ? (outerSocket ?? socket ?? defaultSocket) : defaultSocket,
    isRootless,
  };
}

/** Captures the path in a line of /proc/net/unix whose flags say that the socket listens. */
const listeningPath = /^\S+ \S+ \S+ 00010000 \S+ \S+ +\d+ (\/.*)$/gm;

/**
 * Whether the listener of a Unix socket is in the network namespace of this process. Addresses cannot tell that, because
 * each engine gives its default network the same ones.
 */
function listensInOwnNetwork(socket: string): boolean {
  const table = readText("/proc/net/unix");
  if (table === null) return true;

  return [...table.matchAll(listeningPath)].some(([, path = ""]) => orElse(false, () => isSameFile(path, socket)));
}

function isSameFile(path: string, otherPath: string): boolean {
  const file = statSync(path);
  const other = statSync(otherPath);
  return file.dev === other.dev && file.ino === other.ino;
}
