// Upgrades the nodes of a compose file, for `--upgrade-to IMAGE`. Compose replaces a node's container by one with the
// new image. The node keeps its volumes. It also keeps its address, which belongs to its packet filter's container.
import { UsageError } from "../../common/index.js";
import { ClusterError, requireBooted, RealVersions, type NodeName, type System } from "../../cluster/index.js";
import { callEngine, inspectContainer, type Images } from "../index.js";
import { mapValues, without, type Model, type Service } from "./file/model.js";
import type { Project } from "./file/project.js";
import type { ServiceNode } from "./service-node.js";
import type { StartOptions } from "./start.js";
import { writableMountsOf } from "./trust/trust.js";

/** Returns the `upgradeTo` of a compose file's system. A "step" is one version to upgrade to, and here an image. */
export const upgradeToImage =
  (system: System, { model, roles }: Pick<Project, "model" | "roles">): NonNullable<System["upgradeTo"]> =>
  (image) => {
    if (new Set(roles.nodes.map((node) => model.services[node]?.image)).size > 1)
      throw new UsageError(
        `--upgrade-to needs nodes that all have the same image, but these nodes have different images: ${roles.nodes.join(", ")}`,
        "name the services of one image with --targets",
      );
    const alsoUnknown = system.runningVersion === undefined ? "the version of the program in it, nor " : "";
    return {
      version: image,
      launch: (context) => system.launch(context),
      warning: `Minos confirms the image of each node. It does not know ${alsoUnknown}whether the system supports this upgrade.`,
    };
  };

/** Returns the service with another image, and without a restart policy, because that would hide a crash. */
const withImage = (service: Service, image: string): Service => ({
  ...without(service, "build"),
  image,
  pull_policy: "never",
  restart: "no",
  deploy: without(service.deploy ?? {}, "restart_policy"),
});

interface UpgradeContext extends Pick<StartOptions, "docker" | "project" | "trust"> {
  readonly images: Pick<Images, "pull">;
  /** The project of the run, with its private copies of folders (copies.ts), but without wrappers. */
  readonly filled: Model;
  /** Puts Minos' programs in front of the nodes' commands (interceptors.ts, boots.ts). */
  readonly withWrappers: (model: Model) => Promise<Model>;
  readonly member: (node: NodeName) => ServiceNode;
  /** Calls `start` once no other fault is at work on the node's disk. */
  readonly startInTurn: (node: NodeName, start: () => Promise<void>) => Promise<void>;
}

/** Upgrades the nodes of a compose file, and finds out which version each of them runs. */
export class ServiceVersions extends RealVersions {
  #context: UpgradeContext | null = null;
  /**
   * For each step: the name of its image, and the compose project in which the nodes have that image. The key is the id
   * of the image, because the name may later be given to another image.
   */
  readonly #steps = new Map<string, { readonly image: string; readonly model: Model }>();
  /** For each node, the image that was last confirmed, and the version that the program reported in it. */
  readonly #programs = new Map<NodeName, { readonly image: string; readonly version: string }>();

  /** Pulls the images and derives their projects, before the load begins. Rejects with ClusterError or UsageError. */
  async prepare(context: UpgradeContext): Promise<void> {
    this.#context = context;
    const { docker, images, filled, withWrappers } = context;

    for (const { version: image } of this.steps) {
      await images.pull(image);
      const { Id } = await callEngine(`inspect the image ${image}`, () => docker.getImage(image).inspect());
      const sameImage = this.#steps.get(Id);
      if (sameImage !== undefined)
        throw new UsageError(`--upgrade-to: ${sameImage.image} and ${image} are the same image`);

      const isNode = (name: string): boolean => this.cluster.nodes.some((node) => node === name);
      const services = mapValues(filled.services, (service, name) =>
        isNode(name) ? withImage(service, image) : service,
      );
      this.#steps.set(Id, { image, model: await withWrappers({ ...filled, services }) });
    }
  }

  override async booted(): Promise<void> {
    if (this.steps.length === 0) return;
    const { member } = requireBooted(this.#context, "images");

    // A node needs a mount that outlasts its container. Mounts below /dev do not count, because they hold no data, but
    // only such files as the one to which Minos lets nodes write their assertions.
    const lastingMountsOf = (node: NodeName) =>
      writableMountsOf(member(node).inspection).filter(({ Type }) => Type !== "tmpfs");
    const nodeWithoutVolume = this.cluster.nodes.find((node) =>
      lastingMountsOf(node).every((mount) => mount.Destination.startsWith("/dev/")),
    );
    if (nodeWithoutVolume !== undefined)
      throw new UsageError(
        `--upgrade-to: ${nodeWithoutVolume} has no volume, so a new container would begin without its data`,
        "give the service a volume for its data",
      );
    await super.booted();
  }

  protected override async start(node: NodeName, image: string): Promise<void> {
    const { docker, project, trust, member, startInTurn } = requireBooted(this.#context, "images");
    const { model } = requireBooted(
      [...this.#steps.values()].find((step) => step.image === image),
      image,
    );

    const createContainer = async () => {
      const args = ["up", "--no-start", "--no-build", "--no-deps", "--force-recreate", node];
      const { isOk, errors } = await project.call(args, model);
      if (!isOk) throw new ClusterError(`Docker Compose could not replace ${node}: ${errors.at(-1)}`);

      await trust.install(docker, model.services[node] ?? {});
      return inspectContainer(
        docker.getContainer(requireBooted(model.services[node]?.container_name, `a name for ${node}`)),
        node,
      );
    };
    await startInTurn(node, () => member(node).startIn(createContainer));
  }

  /**
   * Returns the name of the image that a node really runs. If the upgrade has had no effect, returns a text that
   * differs from the name of every step, so that the upgrade is not confirmed.
   */
  protected override async read(node: NodeName, signal: AbortSignal): Promise<string> {
    const { Image, Config, State } = await inspectContainer(
      requireBooted(this.#context, "images").member(node).container(),
      node,
    );
    if (!State.Running) throw new ClusterError(`${node} is not running`);

    // `Image` is the id of the container's image, and `Config.Image` its name. If the name is that of a step but the id
    // is not, the tag has moved to another image, and the id is returned.
    const hasTagMoved = this.steps.some(({ version }) => version === Config.Image);
    const image = this.#steps.get(Image)?.image ?? (hasTagMoved ? Image : Config.Image);
    if (this.options.system.runningVersion === undefined) return image;

    // A mount may hide the program of the new image behind an old copy of it. So the upgrade counts only if the running
    // program also reports another version than before.
    const version = await super.read(node, signal);
    const before = this.#programs.get(node);
    if (before?.version === version && before.image !== image) return `${version}, as in ${before.image}`;
    this.#programs.set(node, { image, version });
    return image;
  }
}
