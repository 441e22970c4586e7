// Finds the volumes through which services may have passed data to each other, around any cut of their links.
//
// Many files mount one folder of code or certificates into all nodes, without `:ro`. That is no way between them. So a
// shared volume counts only if a file in it has changed. Only root may read a volume, so a container looks for that file.
import type Docker from "dockerode";
import type { SharedVolume } from "../../cluster/index.js";
import { callEngine, labelsOf, type Images, type RunInEngine } from "../index.js";
import type { Model } from "./file/model.js";
import type { StartedProject } from "./start.js";

type EngineMount = Docker.ContainerInspectInfo["Mounts"][number];

interface Use {
  readonly service: string;
  readonly mount: EngineMount;
  /** The same for all uses that show the same files. */
  readonly key: string;
}

function usesOf(model: Model, { services }: StartedProject): readonly Use[] {
  return [...services].flatMap(([service, { Mounts }]) =>
    Mounts.filter(({ Type }) => Type !== "tmpfs").map((mount) => {
      const stated = model.services[service]?.volumes?.find(({ target }) => target === mount.Destination);
      return { service, mount, key: `${mount.Source} ${stated?.volume?.subpath ?? ""}` };
    }),
  );
}

/** Returns the volumes that several nodes mount, and that have changed since that time of day. */
export async function changedSharedVolumes(
  project: { readonly model: Model; readonly nodes: readonly string[]; readonly started: StartedProject },
  sinceMs: number,
  run: RunInEngine & { readonly images: Images },
): Promise<readonly SharedVolume[]> {
  const uses = usesOf(project.model, project.started).filter(({ service }) => project.nodes.includes(service));
  const changed: SharedVolume[] = [];

  for (const ofVolume of Map.groupBy(uses, ({ key }) => key).values()) {
    const nodes = [...new Set(ofVolume.map(({ service }) => service))];
    const writable = ofVolume.find(({ mount }) => mount.RW)?.mount;
    if (nodes.length < 2 || writable === undefined) continue;

    // A volume that cannot be searched may have changed.
    if (await hasChanged(writable, sinceMs, run).catch(() => true)) changed.push({ path: writable.Destination, nodes });
  }
  return changed;
}

/** The teardown removes the container. */
async function hasChanged(
  { Name: volume, Source: path }: EngineMount,
  sinceMs: number,
  { docker, identity, images }: RunInEngine & { readonly images: Images },
): Promise<boolean> {
  const image = await images.withOnly("find", ["find"]);
  const source =
    volume === undefined ? ({ Type: "bind", Source: path } as const) : ({ Type: "volume", Source: volume } as const);

  return callEngine("search a shared volume", async (abortSignal) => {
    const container = await docker.createContainer({
      Image: image,
      Entrypoint: ["find", "/shared", "-newerct", `@${sinceMs / 1000}`, "-print", "-quit"],
      Labels: labelsOf(identity, "probe"),
      HostConfig: {
        NetworkMode: "none",
        Mounts: [{ ...source, Target: "/shared", ReadOnly: true }],
        LogConfig: { Type: "json-file", Config: {} },
      },
      abortSignal,
    });
    await container.start({ abortSignal });
    await container.wait({ abortSignal });
    const output = await container.logs({ stdout: true, stderr: true, follow: false, abortSignal });
    return output.length > 0;
  });
}
