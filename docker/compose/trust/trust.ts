// Makes the sealed containers of a run trust its certificate authority. README.md explains the approach.
import { randomUUID } from "node:crypto";
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type Docker from "dockerode";
import { processFolder, requireBooted } from "../../../cluster/index.js";
import { escapeDollars, hasOwnNetwork, namespaceOwnerOf, type Model, type Mount, type Service } from "../file/model.js";
import type { Project } from "../file/project.js";
import { additionsFor, type Additions } from "./additions.js";
import { findBundles, type Bundles, type SearchOptions } from "./bundles.js";

/** All runs of a project have the same images and files, so only the first one searches. */
const searched = new WeakMap<Project, Map<string, Bundles>>();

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

export class Trust {
  #folder: string | null = null;

  /** Returns the derived project in which the services trust `authority`. Rejects with ClusterError. */
  async apply(model: Model, authority: string, options: SearchOptions): Promise<Model> {
    const { project } = options;
    const known = searched.getOrInsert(project, new Map());
    const keyOf = (name: string): string => {
      const { volumes, secrets, configs, environment, entrypoint, command } = project.model.services[name] ?? {};
      return JSON.stringify([model.services[name]?.image, volumes, secrets, configs, environment, entrypoint, command]);
    };

    const names = trustingServices(project);
    const unknown = new Map(names.filter((name) => !known.has(keyOf(name))).map((name) => [keyOf(name), name]));
    const found = unknown.size === 0 ? [] : await findBundles(model, [...unknown.values()], options);
    for (const [index, key] of [...unknown.keys()].entries()) known.set(key, requireBooted(found[index], "bundles"));

    const services = { ...model.services };
    for (const name of names) {
      const additions = additionsFor(requireBooted(known.get(keyOf(name)), "bundles"), authority);
      services[name] = this.#withAdditions(services[name] ?? {}, additions);
    }
    return { ...model, services };
  }

  #withAdditions(service: Service, { files, environment }: Additions): Service {
    const mounts = [...files].map(([path, content]) => this.#mountOf(path, content));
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
