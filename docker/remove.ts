// Removes the containers, networks and volumes of a cluster, which it finds by their label. A teardown must go on after
// an error, so failures are returned and not thrown.
import type Docker from "dockerode";
import { callEngine, EngineError, messageOf } from "./engine.js";
import { label } from "./labels.js";

/** The most rounds of removals. One may not be enough, because an object cannot go while another still uses it. */
const maxRounds = 3;

/**
 * Kills the containers, calls `whenStopped`, and removes everything. If anything is left in the end, returns a line for
 * each leftover and each error. Otherwise returns an empty list.
 */
export async function removeCluster(
  docker: Docker,
  cluster: string,
  whenStopped: () => Promise<void> = async () => undefined,
): Promise<readonly string[]> {
  const labelFilter = `${label.cluster}=${cluster}`;
  const errors = new Set<string>();
  const attempt = async (action: string, call: (signal: AbortSignal) => Promise<unknown>): Promise<void> => {
    try {
      await callEngine(action, call);
    } catch (error) {
      // The object is already gone, stopped or being removed.
      if (error instanceof EngineError && (error.status === 404 || error.status === 409)) return;
      errors.add(messageOf(error));
    }
  };

  try {
    const running = await listContainers(docker, labelFilter);
    await Promise.all(
      running
        .filter(({ State }) => State === "running" || State === "paused")
        // The container that holds the disks is spared for now. It keeps the nodes' files readable for `whenStopped`,
        // and only it can release a disk on which a node hangs.
        .filter(({ Labels }) => Labels[label.role] !== "disks")
        .map(({ Id, Names }) => attempt(`kill ${Names[0]}`, () => docker.getContainer(Id).kill())),
    );
    await whenStopped();

    for (let round = 0; ; round++) {
      const [containers, networks, volumes] = await listAll(docker, labelFilter);
      const left = [
        ...containers.map(({ Names, Id }) => `container ${Names[0]?.slice(1) ?? Id}`),
        ...networks.map(({ Name }) => `network ${Name}`),
        ...volumes.map(({ Name }) => `volume ${Name}`),
      ];
      if (left.length === 0) return [];
      if (round === maxRounds) return [...left, ...errors];

      await Promise.all(
        containers.map(({ Id, Names }) =>
          attempt(`remove ${Names[0]}`, (abortSignal) =>
            docker.getContainer(Id).remove({ force: true, v: true, abortSignal } as Docker.ContainerRemoveOptions),
          ),
        ),
      );
      await Promise.all([
        ...networks.map(({ Id, Name }) =>
          attempt(`remove the network ${Name}`, (abortSignal) => docker.getNetwork(Id).remove({ abortSignal })),
        ),
        ...volumes.map(({ Name }) =>
          attempt(`remove the volume ${Name}`, (abortSignal) => docker.getVolume(Name).remove({ abortSignal })),
        ),
      ]);
    }
  } catch (error) {
    return [`unknown: ${messageOf(error)}`, ...errors];
  }
}

/** Removes only the networks of a cluster that has no containers yet. The teardown removes any that this leaves. */
export async function removeNetworks(docker: Docker, cluster: string): Promise<void> {
  const networks = await listNetworks(docker, `${label.cluster}=${cluster}`);
  await Promise.allSettled(
    networks.map(({ Id, Name }) =>
      callEngine(`remove the network ${Name}`, (abortSignal) => docker.getNetwork(Id).remove({ abortSignal })),
    ),
  );
}

function listNetworks(docker: Docker, labelFilter: string): Promise<Docker.NetworkInspectInfo[]> {
  const filters = { label: [labelFilter] };
  return callEngine("list the networks", (abortSignal) => docker.listNetworks({ filters, abortSignal }));
}

function listContainers(docker: Docker, labelFilter: string): Promise<Docker.ContainerInfo[]> {
  const filters = { label: [labelFilter] };
  return callEngine("list the containers", (abortSignal) => docker.listContainers({ all: true, filters, abortSignal }));
}

/** Lists the containers, networks and volumes with a label, given as `name` or `name=value`. */
export function listAll(docker: Docker, labelFilter: string) {
  const filters = { label: [labelFilter] };
  return Promise.all([
    listContainers(docker, labelFilter),
    listNetworks(docker, labelFilter),
    callEngine("list the volumes", (abortSignal) => docker.listVolumes({ filters, abortSignal })).then(
      ({ Volumes }) => Volumes ?? [],
    ),
  ]);
}
