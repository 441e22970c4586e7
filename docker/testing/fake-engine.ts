// A Docker engine in memory that has only volumes and images, which is enough to test cleaning up. No image has a
// container, so the engine itself never refuses a removal.
import type Docker from "dockerode";
import type { Labels } from "../labels.js";

interface Filtered {
  readonly filters: { readonly label: readonly string[] };
}

interface Volume {
  readonly Name: string;
  readonly Labels: Labels;
  readonly CreatedAt: string;
}

/** Whether the labels have all of the wanted ones, each of which is `name` or `name=value`. */
const matches = (labels: Labels, { filters }: Filtered): boolean =>
  filters.label.every((wanted) =>
    Object.entries(labels).some(([name, value]) => wanted === name || wanted === `${name}=${value}`),
  );

export class FakeEngine {
  readonly volumes = new Map<string, Volume>();
  /** The labels of each image, by its tag. */
  readonly images = new Map<string, Labels>();
  /** Called when the engine has got the request to remove an image, and has not carried it out yet. */
  beforeImageRemoval = (): Promise<void> => Promise.resolve();

  addVolume(Name: string, Labels: Labels): void {
    this.volumes.set(Name, { Name, Labels, CreatedAt: new Date().toISOString() });
  }

  readonly docker = {
    version: async () => ({}),
    info: async () => ({}),
    listContainers: async () => [],
    listNetworks: async () => [],
    createVolume: async ({ Name, Labels }: Volume) => this.addVolume(Name, Labels),
    listVolumes: async (options: Filtered) => ({
      Volumes: [...this.volumes.values()].filter(({ Labels }) => matches(Labels, options)),
    }),
    getVolume: (name: string) => ({ remove: async () => this.volumes.delete(name) }),
    listImages: async (options: Filtered) =>
      [...this.images]
        .filter(([, labels]) => matches(labels, options))
        .map(([tag, Labels], index) => ({ Id: tag, RepoTags: [tag], Labels, Created: -index })),
    getImage: (tag: string) => ({
      remove: async () => {
        await this.beforeImageRemoval();
        this.images.delete(tag);
      },
    }),
  } as unknown as Docker;
}
