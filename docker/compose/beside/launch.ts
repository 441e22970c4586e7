// The launcher: starts a container that runs one command of Minos, and passes on its output, its exit code and Ctrl-C.
import { realpathSync } from "node:fs";
import { PassThrough, type Duplex } from "node:stream";
import { finished } from "node:stream/promises";
import type Docker from "dockerode";
import { ClusterError } from "../../../cluster/index.js";
import { inImageVariable } from "../../../common/index.js";
import { callEngine, connectEngine, startTimeout } from "../../index.js";
import { defaultSocket, interruptLine, startPrefix, type Start } from "./contract.js";
import { placeOfEngine, type EnginePlace } from "./engine-place.js";
import { emptyHomeBeside, mountsFor, type SharedPath } from "./needs.js";

export interface ImageCommand {
  readonly image: string;
  /** The arguments of `minos`. */
  readonly args: readonly string[];
  readonly cwd: string;
  readonly paths: readonly SharedPath[];
  /** The variables that the command gets besides the user's. */
  readonly environment?: Start["environment"];
  /** Ends the command as Ctrl-C does. */
  readonly signal: AbortSignal;
  readonly onOutput: (text: string) => void;
}

/** Labels the container with the id of its user. The container belongs to no run, and removes itself. */
export const launcherLabel = "minos.launched-by";
export const userId = (): number => process.getuid?.() ?? 0;
/** The volume that takes the place of this user's temporary folder and cache. */
export const ownVolume = (): string => `minos-user-${userId()}`;

/** Matches the variables that describe the programs and folders of the user's machine, which the image lacks. */
const variableOfMachine =
  /^(?:PATH|SHELL|HOSTNAME|TE?MP(?:DIR)?|NODE(?:_OPTIONS|_PATH|_EXTRA_CA_CERTS)?|PYTHONHOME|DOCKER_(?:HOST|CONTEXT|CONFIG|CERT_PATH|TLS\w*)|(?:XDG|LD|DYLD|SSL_CERT|BUILDX|npm)_.*)$/;

/** Resolves to the exit code of the command. Rejects with ClusterError or UsageError if the command cannot start. */
export async function runInImage(command: ImageCommand): Promise<number> {
  const { signal } = command;
  const docker = connectEngine();
  const engine = await placeOfEngine();
  const ownFolder = await createOwnFolder(docker);
  const container = await createContainer(docker, command, engine, ownFolder);

  let stream: Duplex | undefined;
  const interrupt = (): void => void stream?.write(`${interruptLine}\n`);
  try {
    stream = await attach(docker, container, command.onOutput);
    const drained = finished(stream, { writable: false }).catch(() => undefined);
    await callEngine("start the container of Minos", () => container.start(), { ...startTimeout, signal });

    // The container removes itself, so its end is awaited before it gets its command.
    const ended = container.wait({ condition: "removed" }) as Promise<{ readonly StatusCode: number }>;
    // dockerode writes the options of `attach` to the input, without a line end.
    stream.write(`\n${startPrefix}${JSON.stringify(startOf(command, engine, ownFolder))}\n`);
    signal.addEventListener("abort", interrupt, { once: true });

    const { StatusCode } = await ended.catch((error: Error) => {
      throw new ClusterError(`Docker has lost the container of Minos: ${error.message}`, "run minos clean");
    });
    await drained;
    return StatusCode;
  } catch (error) {
    await callEngine("remove the container of Minos", () => container.remove({ force: true })).catch(() => undefined);
    throw error;
  } finally {
    signal.removeEventListener("abort", interrupt);
    stream?.destroy();
  }
}

/**
 * Returns the path at which the engine keeps `ownVolume`. The container mounts the volume at that very path, so that it
 * can mount its temporary files into the nodes.
 */
async function createOwnFolder(docker: Docker): Promise<string> {
  const name = ownVolume();
  await callEngine(`create the volume ${name}`, (abortSignal) => docker.createVolume({ Name: name, abortSignal }));
  const { Mountpoint } = await callEngine(`inspect the volume ${name}`, () => docker.getVolume(name).inspect());
  return Mountpoint;
}

function createContainer(
  docker: Docker,
  { image, paths }: ImageCommand,
  engine: EnginePlace,
  ownFolder: string,
): Promise<Docker.Container> {
  const mounts: Docker.MountSettings[] = [
    { Type: "bind", Source: engine.socket, Target: defaultSocket },
    { Type: "bind", Source: "/sys/fs/cgroup", Target: "/sys/fs/cgroup", ReadOnly: true },
    { Type: "volume", Source: ownVolume(), Target: ownFolder },
  ];
  const shared = mountsFor(paths);
  for (const { path, isWritable } of shared)
    mounts.push({ Type: "bind", Source: realpathSync(path), Target: path, ReadOnly: !isWritable });

  const home = emptyHomeBeside(shared);
  const { uid, gid } = userIn(engine);
  const options = {
    Image: image,
    Entrypoint: ["tini", "-s", "--", "minos-beside"],
    User: "0:0",
    Labels: { [launcherLabel]: String(userId()) },
    OpenStdin: true,
    // The engine closes the input when the launcher's connection ends.
    StdinOnce: true,
    HostConfig: {
      AutoRemove: true,
      // Minos dials the containers, and reads their processes and control groups, as it does on the engine's machine.
      NetworkMode: "host",
      PidMode: "host",
      CgroupnsMode: "host",
      // SELinux would deny the socket and the user's files to the container.
      SecurityOpt: ["no-new-privileges", "label=disable"],
      LogConfig: { Type: "none", Config: {} },
      Mounts: mounts,
      Tmpfs: home === null ? {} : { [home]: `exec,mode=755,uid=${uid},gid=${gid}` },
    },
  };
  const create = () => docker.createContainer(options);
  return callEngine("create the container of Minos", create, startTimeout).catch((error: Error) => {
    const hint =
      "the engine must have the image, and see your project at its own path (docs/compose.md#what-is-mounted)";
    throw new ClusterError(error.message, hint);
  });
}

async function attach(docker: Docker, container: Docker.Container, onOutput: (text: string) => void): Promise<Duplex> {
  const options = { stream: true, stdin: true, stdout: true, stderr: true, hijack: true };
  const stream = await callEngine("reach the container of Minos", () => container.attach(options));
  const output = new PassThrough({ encoding: "utf8" }).on("data", onOutput);
  docker.modem.demuxStream(stream, output, process.stderr);
  return stream as unknown as Duplex;
}

function userIn({ isRootless }: EnginePlace): Start["user"] {
  if (isRootless) return { uid: 0, gid: 0, groups: [] };
  return { uid: userId(), gid: process.getgid?.() ?? 0, groups: process.getgroups?.() ?? [] };
}

function startOf({ args, cwd, environment }: ImageCommand, engine: EnginePlace, ownFolder: string): Start {
  const inherited = Object.entries(process.env).filter(([name]) => !variableOfMachine.test(name));
  // The mask can be read only by setting it.
  const umask = process.umask(0o077);
  process.umask(umask);

  return {
    args,
    cwd,
    environment: { ...Object.fromEntries(inherited), ...environment, [inImageVariable]: "inside" },
    user: userIn(engine),
    umask,
    ownFolder,
  };
}
