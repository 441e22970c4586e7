// Separates a run from the user's data. Faults destroy data, so a run must not write to anything that the user keeps.
//
// A writable bind mount, such as `./data:/var/lib/db`, becomes a volume, which ../copies.ts fills with a copy of the
// folder for each run. An external volume or network is replaced by a new, empty one.
import { realpathSync } from "node:fs";
import { relative } from "node:path";
import { isWithin } from "../../../common/index.js";
import { assertSmall, hostPathOf, isSocketOrDevice, statsOf } from "./host-paths.js";
import { escapeDollars, mapValues, type Model, type Mount, type Resource } from "./model.js";
import { isExternalVolume, type Allowance } from "./safety.js";

/** Maps the key of each volume that holds a copy to the path on this machine that is copied. */
export type Copies = Readonly<Record<string, string>>;

/**
 * Turns each bind mount that a run could change into a volume for a private copy. Mounts within one folder share its
 * copy, each with a `subpath`. A volume cannot be a single file, so a file's copy is stored in its volume under the
 * name `file`, which becomes the subpath. `folder` is the folder of the compose file.
 * Throws UsageError if a copy would be too large.
 */
export function withPrivateCopies(model: Model, folder: string): { readonly model: Model; readonly copies: Copies } {
  const roots = pathsToCopy(model, folder);
  for (const root of roots) assertSmall(root);
  const copies = Object.fromEntries(roots.map((root, index) => [`minos-copy-${index + 1}`, root]));

  const services = mapValues(model.services, (service) => ({
    ...service,
    volumes: (service.volumes ?? []).map((mount) => redirectToCopy(mount, model, copies)),
  }));
  const volumes = { ...model.volumes, ...mapValues(copies, () => ({})) };
  return { model: { ...model, services, volumes }, copies };
}

/** A mount of a file or folder of this machine. */
interface Bind {
  readonly serviceName: string;
  readonly mount: Mount;
  /** The real path on this machine. */
  readonly path: string;
}

function bindsOf(model: Model): readonly Bind[] {
  const binds: Bind[] = [];
  for (const [serviceName, { volumes = [] }] of Object.entries(model.services)) {
    for (const mount of volumes) {
      const path = hostPathOf(mount, model);
      if (path !== null && !isSocketOrDevice(path, mount)) binds.push({ serviceName, mount, path });
    }
  }
  return binds;
}

/** Returns the paths that need a private copy. None of them lies within another. */
function pathsToCopy(model: Model, projectFolder: string): readonly string[] {
  const binds = bindsOf(model);
  // A path needs a copy if a mount may write to it. So does a missing path, even for a read-only mount, because the
  // engine would create a folder there.
  const missing = binds.filter(({ path }) => statsOf(path) === undefined);
  const changed = binds.filter((bind) => bind.mount.read_only !== true || missing.includes(bind));

  // A read-only folder must show what other mounts write into it, so it needs the copy too.
  const showingChanges = binds.filter(({ serviceName, mount, path }) => {
    const liesInside = (bind: Bind): boolean => isWithin(bind.path, path);
    const holdsProject = isWithin(realpathSync(projectFolder), path);
    if (!holdsProject) return changed.some(liesInside);

    // A read-only folder that contains the compose project is mounted for its code, and may be large. It is copied only
    // if the same service also mounts a missing folder inside it. The engine must create a mount point for that folder,
    // and must not do so among the user's files.
    const nested = missing.filter(
      (bind) => bind.serviceName === serviceName && isWithin(bind.mount.target, mount.target),
    );
    return nested.some(liesInside);
  });

  const paths = [...new Set([...changed, ...showingChanges].map(({ path }) => path))];
  return paths.filter((path) => !paths.some((other) => other !== path && isWithin(path, other)));
}

/**
 * If a mount leads to a path of this machine that is copied, returns a mount of the volume with the copy. If the path
 * is not copied, returns a plain bind mount of it. Any other mount is returned unchanged.
 */
function redirectToCopy(mount: Mount, model: Model, copies: Copies): Mount {
  const { type, target, read_only: isReadOnly = false } = mount;
  const path = hostPathOf(mount, model);
  if (path === null) return mount;

  const copy = Object.entries(copies).find(([, root]) => isWithin(path, root));
  if (copy === undefined || isSocketOrDevice(path, mount))
    return type === "bind" ? mount : { type: "bind", source: escapeDollars(path), target, read_only: isReadOnly };

  // `source` is the key of the volume with the copy, and `root` the path on this machine that is copied into it.
  const [source, root] = copy;
  const subpath = statsOf(root)?.isFile() === true ? "file" : escapeDollars(relative(root, path));
  // The engine fills an empty volume with the files that the image has at the mount point. A bind mount would hide
  // those files, so a volume that replaces one gets `nocopy`, which turns the filling off.
  const volume = { nocopy: type === "bind", ...(subpath === "" ? {} : { subpath }) };
  return { type: "volume", source, target, read_only: isReadOnly, volume };
}

/** Returns the note that tells the user about the copy of a path. */
export function describeCopy(path: string): string {
  if (statsOf(path) === undefined) return `each run gets an empty folder in place of the missing ${path}`;
  return `each run gets a private copy of ${path}`;
}

/** Puts an empty volume or a new network in place of each external one that is not allowed. `notes` tell the user. */
export function withPrivateResources(model: Model, allowed: readonly Allowance[]) {
  const notes: string[] = [];
  const replaceShared = (kind: "volume" | "network", isShared: (resource: Resource) => boolean) =>
    mapValues(model[`${kind}s`], (resource, key): Resource => {
      if (!isShared(resource) || allowed.includes(`external-${kind}s`)) return resource;

      // A volume that is really a bind mount gets a private copy, for which `describeCopy` has a note of its own.
      const isBind = hostPathOf({ type: "volume", source: key, target: "" }, model) !== null;
      if (!isBind) notes.push(`a new, empty ${kind} stands in for ${key}; --allow external-${kind}s uses the real one`);
      return {};
    });

  const networks = replaceShared("network", ({ external, driver }) => external === true || driver === "overlay");
  const volumes = replaceShared("volume", isExternalVolume);
  return { model: { ...model, networks, volumes }, notes };
}
