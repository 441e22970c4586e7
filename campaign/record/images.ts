// Notices that a name such as `shop:latest` leads to another image than it did in the earlier runs of a hunt or a campaign.
// The hash of the user's code cannot show that, because such an image was built elsewhere. So each run reports the ids
// of its images, and the record keeps the first id of each name.

/** The ids of images, by the names under which a system refers to them. */
export type ImageIds = Readonly<Record<string, string>>;

export class SeenImages {
  readonly #firstIds = new Map<string, string>();
  /** A name that has had two ids among the recorded runs, as when the workers of a job have pulled it at different times. */
  mixed: string | undefined;

  get names(): readonly string[] {
    return [...this.#firstIds.keys()];
  }

  /** The first of these names that has had another id before. */
  changedAmong(ids: ImageIds = {}): string | undefined {
    return Object.entries(ids).find(([name, id]) => (this.#firstIds.get(name) ?? id) !== id)?.[0];
  }

  /** The entries whose names are not known yet. */
  newAmong(ids: ImageIds = {}): ImageIds {
    return Object.fromEntries(Object.entries(ids).filter(([name]) => !this.#firstIds.has(name)));
  }

  add(ids: ImageIds = {}): void {
    this.mixed ??= this.changedAmong(ids);
    for (const [name, id] of Object.entries(this.newAmong(ids))) this.#firstIds.set(name, id);
  }
}

export const describeChangedImage = (name: string): string =>
  `the image ${name} has changed, so the runs before and after that cannot be counted together`;
