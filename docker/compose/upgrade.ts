// Gives the nodes of a compose file another image. Their volumes and addresses stay.
import { UsageError } from "../../common/index.js";
import { ClusterError, made, RealVersions, type NodeName, type System } from "../../cluster/index.js";
import { ask, inspect, type Images } from "../index.js";
import { mapValues, without, type Model } from "./file/model.js";
import type { Project } from "./file/project.js";
import type { ServiceNode } from "./service-node.js";
import type { Start } from "./start.js";

/** The `upgradeTo` of a compose file: each step is an image. */
export const upgradeToImage =
  (system: System, { model, roles }: Pick<Project, "model" | "roles">): NonNullable<System["upgradeTo"]> =>
  (image) => {
    if (new Set(roles.nodes.map((node) => model.services[node]?.image)).size > 1)
      throw new UsageError(
        `the nodes have different images: ${roles.nodes.join(", ")}`,
        "name the services of one image with --targets",
      );
    const unknown = system.runningVersion === undefined ? "the version of the program in it, nor " : "";
    return {
      version: image,
      launch: (context) => system.launch(context),
      warning: `Minos confirms the image of each node. It does not know ${unknown}whether the system supports this upgrade.`,
    };
  };

interface Site extends Pick<Start, "docker" | "project"> {
  readonly images: Pick<Images, "pull">;
  /** The project of the run, without interceptors. */
  readonly own: Model;
  readonly withInterceptors: (model: Model) => Promise<Model>;
  readonly member: (node: NodeName) => ServiceNode;
}

export class ServiceVersions extends RealVersions {
  #site: Site | null = null;
  /** By the id of its image, because a tag may move. */
  readonly #steps = new Map<string, { readonly image: string; readonly model: Model }>();
  /** What each node's program has called itself in the image that was last confirmed. */
  readonly #programs = new Map<NodeName, { readonly image: string; readonly version: string }>();

  /** Gets the images before the load. Rejects with ClusterError or UsageError. */
  async prepare(site: Site): Promise<void> {
    const { docker, images, own, withInterceptors } = (this.#site = site);
    for (const { version: image } of this.steps) {
      await images.pull(image);
      const { Id } = await ask(`inspect the image ${image}`, () => docker.getImage(image).inspect());
      const twin = this.#steps.get(Id);
      if (twin !== undefined) throw new UsageError(`--upgrade-to: ${twin.image} and ${image} are the same image`);
      // A restart policy would hide a crash.
      const services = mapValues(own.services, (service, name) =>
        this.cluster.nodes.some((node) => node === name)
          ? {
              ...without(service, "build"),
              image,
              pull_policy: "never",
              restart: "no",
              deploy: without(service.deploy ?? {}, "restart_policy"),
            }
          : service,
      );
      this.#steps.set(Id, { image, model: await withInterceptors({ ...own, services }) });
    }
  }

  override async booted(): Promise<void> {
    if (this.steps.length === 0) return;
    const { member } = made(this.#site, "images");
    // The file for assertions is mounted below /dev.
    const kept = (node: NodeName) => member(node).inspection.Mounts.filter(({ RW, Type }) => RW && Type !== "tmpfs");
    const bare = this.cluster.nodes.find((node) => kept(node).every((one) => one.Destination.startsWith("/dev/")));
    if (bare !== undefined)
      throw new UsageError(
        `--upgrade-to: ${bare} has no volume, so a new container would begin without its data`,
        "give the service a volume for its data",
      );
    await super.booted();
  }

  protected override async start(node: NodeName, image: string): Promise<void> {
    const { docker, project, member } = made(this.#site, "images");
    const { model } = made(
      [...this.#steps.values()].find((one) => one.image === image),
      image,
    );
    await member(node).startIn(async () => {
      const args = ["up", "--no-start", "--no-build", "--no-deps", "--force-recreate", node];
      const { isOk, errors } = await project.call(args, model);
      if (!isOk) throw new ClusterError(`Docker Compose could not replace ${node}: ${errors.at(-1)}`);
      return inspect(docker.getContainer(made(model.services[node]?.container_name, `a name for ${node}`)), node);
    });
  }

  protected override async read(node: NodeName, signal: AbortSignal): Promise<string> {
    const { Image, Config, State } = await inspect(made(this.#site, "images").member(node).container(), node);
    if (!State.Running) throw new ClusterError(`${node} does not run`);
    const hasMoved = this.steps.some(({ version }) => version === Config.Image);
    const image = this.#steps.get(Image)?.image ?? (hasMoved ? Image : Config.Image);
    if (this.options.system.runningVersion === undefined) return image;
    // A mount may cover the program of the new image.
    const version = await super.read(node, signal);
    const before = this.#programs.get(node);
    if (before?.version === version && before.image !== image) return `${version}, as in ${before.image}`;
    this.#programs.set(node, { image, version });
    return image;
  }
}
