// Makes the sealed containers of a run trust its certificate authority. README.md explains the approach.
import { randomUUID } from "node:crypto";
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type Docker from "dockerode";
import { processFolder, requireBooted } from "../../../cluster/index.js";
import { callEngine, packArchive, type ArchiveEntry } from "../../index.js";
import { escapeDollars, hasOwnNetwork, namespaceOwnerOf, type Model, type Mount, type Service } from "../file/model.js";
import type { Project } from "../file/project.js";
import { additionsFor, type Additions } from "./additions.js";
import { findBundles, type Bundles, type SearchOptions } from "./bundles.js";

/** All runs of a project have the same images and files, so only the first one searches. */
const searched = new WeakMap<Project, Map<string, Bundles>>();

/** Services with one image have the same bundles if they are alike in these fields. */
const searchedFields = [
  "volumes",
  "volumes_from",
  "tmpfs",
  "read_only",
  "secrets",
  "configs",
  "environment",
  "entrypoint",
  "command",
];

/** The services whose connections to the played hosts lead to Minos. */
function trustingServices({ model, roles }: Project): readonly string[] {
  const isSealed = (name: string, service: Service) => hasOwnNetwork(model.services[namespaceOwnerOf(service) ?? name]);
  const isMock = (name: string): boolean => roles.outside.mocks.some((mock) => mock === name);
  return Object.entries(model.services).flatMap(([name, service]) =>
    isSealed(name, service) && !isMock(name) && name !== roles.client ? name : [],
  );
}

const prefixOfFolders = (): string => join(processFolder(), "trust-");

/** The mounts of a container into which it can write its data. The copies of its bundles are writable too, but hold none. */
export const writableMountsOf = ({ Mounts }: Pick<Docker.ContainerInspectInfo, "Mounts">) =>
  Mounts.filter(({ RW, Source }) => RW && !Source.startsWith(prefixOfFolders()));

/** An upgrade gives a service another container, with the bundles of another image. */
const keyOfContainer = ({ container_name: name, image }: Service): string => `${name} ${image}`;

export class Trust {
  #folder: string | null = null;
  /** The files that `install` writes into each container. */
  readonly #written = new Map<string, readonly ArchiveEntry[]>();

  /** Returns the derived project whose services trust `authority` once they have passed `install`. Rejects with ClusterError. */
  async apply(model: Model, authority: string, options: SearchOptions): Promise<Model> {
    const { project } = options;
    const known = searched.getOrInsert(project, new Map());
    const keyOf = (name: string): string => {
      const service = project.model.services[name] ?? {};
      return JSON.stringify([model.services[name]?.image, ...searchedFields.map((field) => service[field])]);
    };

    const names = trustingServices(project);
    const unknown = new Map(names.filter((name) => !known.has(keyOf(name))).map((name) => [keyOf(name), name]));
    const found = unknown.size === 0 ? [] : await findBundles(model, [...unknown.values()], options);
    for (const [index, key] of [...unknown.keys()].entries()) known.set(key, requireBooted(found[index], "bundles"));

    const services = { ...model.services };
    for (const name of names) {
      const bundles = requireBooted(known.get(keyOf(name)), "bundles");
      services[name] = this.#withAdditions(services[name] ?? {}, additionsFor(bundles, authority), bundles);
    }
    return { ...model, services };
  }

  /** Whether the container of a service must pass `install` between its creation and its start. */
  needsInstall(service: Service): boolean {
    return this.#written.has(keyOfContainer(service));
  }

  /** Rejects with ClusterError. */
  async install(docker: Docker, service: Service): Promise<void> {
    const entries = this.#written.get(keyOfContainer(service));
    if (entries === undefined) return;

    const archive = await packArchive(entries);
    const container = docker.getContainer(requireBooted(service.container_name, "a container"));
    await callEngine(`write the CA bundles of ${container.id}`, (abortSignal) =>
      container.putArchive(archive, { path: "/", abortSignal }),
    );
  }

  #withAdditions(service: Service, { files, environment }: Additions, { ownFiles }: Bundles): Service {
    const mounts: Mount[] = [];
    const entries: ArchiveEntry[] = [];
    for (const [path, content] of files) {
      const access = ownFiles.get(path);
      if (access === undefined) mounts.push(this.#mountOf(path, content));
      else entries.push({ ...access, path: path.slice(1), content: Buffer.from(content) });
    }
    if (entries.length > 0) this.#written.set(keyOfContainer(service), entries);

    // The user may have mounted a bundle as a single file, and a path can have only one mount.
    const isKept = ({ target }: { readonly target?: string }) => mounts.every((mount) => mount.target !== target);
    const keptOf = (field: string) => ((service[field] ?? []) as readonly Mount[]).filter(isKept);
    return {
      ...service,
      environment: { ...service.environment, ...environment },
      volumes: [...keptOf("volumes"), ...mounts],
      secrets: keptOf("secrets"),
      configs: keptOf("configs"),
    };
  }

  /** Each mount has a file of its own and is writable, because many entry points change the owner of all their files. */
  #mountOf(path: string, content: Buffer | string): Mount {
    this.#folder ??= mkdtempSync(prefixOfFolders());
    const source = join(this.#folder, randomUUID());
    writeFileSync(source, content);
    chmodSync(source, 0o644);
    return { type: "bind", source: escapeDollars(source), target: escapeDollars(path) };
  }

  /** Removes the files, once no container uses them. */
  close(): void {
    if (this.#folder !== null) rmSync(this.#folder, { recursive: true, force: true });
  }
}
