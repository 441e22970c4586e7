// Builds and finds the images of a run. Each image that Minos builds is named after a hash of its files, so later runs
// reuse it. Minos downloads only the images that the user or a system names, and the official Toxiproxy.
//
// The main images, by name:
// - base: this machine's Node.js, `sh` and `ss` with their libraries, or the user's image
// - node: base + the program of the system under test
// - packets: base + this machine's iptables
// - toxiproxy: the official image, or base + the local toxiproxy-server or Minos' built-in proxy server
import { resolve as absolute } from "node:path";
import type { Readable } from "node:stream";
import type Docker from "dockerode";
import { findProgram, ClusterError, type Program } from "../cluster/index.js";
import { bundleProxyServer } from "../cluster/toxiproxy/index.js";
import { hashEntries, packArchive, readTree, type ArchiveEntry } from "./archive.js";
import { callEngine, EngineError, engineTimeoutMs, messageOf, type EngineInfo } from "./engine.js";
import type { RunInEngine } from "./helper-container.js";
import { FileChanged, HostFiles } from "./host-files.js";
import { leaseImages } from "./image-lease.js";
import { imageLabelsOf } from "./labels.js";

/** The prefix of the images that Minos builds. No such registry exists, so the engine finds them only locally. */
export const repository = "minos.local";
/**
 * How long a registry may take to answer. The time is short, because a registry behind a firewall may never answer,
 * and each boot of a cluster would then wait this long.
 */
const registryAnswerMs = 2_500;
/** The time limit of an import. It is long, because the engine answers only when it has unpacked all files. */
const importTimeoutMs = 300_000;
/**
 * An import fails if one of its files changes meanwhile, as a build or an update of a package may do. So it is tried up
 * to this many times.
 */
const importAttempts = 3;
export const officialToxiproxy = "ghcr.io/shopify/toxiproxy:2.13.0";

export interface ToxiproxyImage {
  readonly reference: string;
  /** Whether this is Shopify's image, an image of this machine's toxiproxy-server, or one of Minos' own server. */
  readonly kind: "official" | "binary" | "builtin";
  /** Says in the run's details which proxy was used. */
  readonly description: string;
  /** The command of the server, which takes `--host` and `--port`. */
  readonly entrypoint: readonly string[];
}

export class Images {
  /** Caches the result of `hostBase`. */
  #base: Promise<string> | null = null;

  /** The images of a run, which `minos clean` leaves alone until the run's cluster is removed (image-lease.ts). */
  static async of(run: RunInEngine, signal: AbortSignal, userBaseImage: string | null = null): Promise<Images> {
    const { docker, engine, identity } = run;
    await leaseImages(docker, identity, signal);
    return new Images(docker, engine, imageLabelsOf(identity), userBaseImage, signal);
  }

  /** Takes no lease, so a run must call `Images.of` instead. */
  constructor(
    private readonly docker: Docker,
    private readonly engine: EngineInfo,
    /** The labels of each image that is built. */
    private readonly labels: Readonly<Record<string, string>>,
    /** An image with Node.js that the user has named, or null. */
    private readonly userBaseImage: string | null,
    private readonly signal: AbortSignal,
  ) {}

  /** Returns the user's base image, which is pulled if necessary, or else the one made of this machine's Node.js. */
  async #nodeBase(): Promise<string> {
    if (this.userBaseImage === null) return this.hostBase();
    await this.pull(this.userBaseImage);
    return this.userBaseImage;
  }

  /** Returns the image with only this machine's Node.js, `sh` and `ss`. */
  hostBase(): Promise<string> {
    this.#base ??= this.fromHost("base", []);
    return this.#base;
  }

  /** Returns an image with these files, folders and programs of this machine, and with Node.js, `sh` and `ss`. */
  fromHost(name: string, wanted: readonly string[]): Promise<string> {
    const basePrograms = [process.execPath, "/bin/sh"];
    if (findProgram("ss") !== null) basePrograms.push("ss");
    return this.withOnly(name, [...wanted, ...basePrograms]);
  }

  /** Returns an image with only these files, folders and programs of this machine, and what they need to run. */
  async withOnly(name: string, wanted: readonly string[]): Promise<string> {
    this.#requireSamePlatform();
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#import(name, await HostFiles.of(wanted));
      } catch (error) {
        if (!(error instanceof FileChanged) || attempt === importAttempts) throw error;
      }
    }
  }

  /**
   * Imports the files as an image, unless it exists already, and returns its reference. The tag is the files' hash.
   * If a file changes meanwhile, the archive fails and aborts the request, so no image gets a wrong hash as its tag.
   */
  async #import(name: string, files: HostFiles): Promise<string> {
    const repo = `${repository}/${name}`;
    const tag = files.hash().slice(0, 16);
    const reference = `${repo}:${tag}`;
    if ((await this.#find(reference)) !== null) return reference;

    const labels = Object.entries(this.labels).map(([name, value]) => `LABEL ${name}=${JSON.stringify(value)}`);
    const changes = [`ENV PATH=${JSON.stringify(files.searchPath)}`, "WORKDIR /", ...labels].join("\n");
    const progress = await this.#callEngine(
      `import the image ${reference}`,
      (abortSignal) => this.docker.importImage(files.archive(), { repo, tag, changes, abortSignal }),
      importTimeoutMs,
    );
    await this.#awaitProgress(progress);
    return reference;
  }

  /** Throws ClusterError unless the engine has this machine's operating system and processor, as its programs need. */
  #requireSamePlatform(): void {
    // Docker and Node.js have different names for some processors.
    const arch = { x64: "amd64", arm64: "arm64", ia32: "386", arm: "arm" }[process.arch as string] ?? process.arch;
    if (process.platform === this.engine.os && arch === this.engine.arch) return;
    throw new ClusterError(
      `this machine's Node.js (${process.platform}/${arch}) does not run in the engine's containers (${this.engine.os}/${this.engine.arch})`,
      `name a base image with Node.js, e.g. node:${process.versions.node.split(".")[0]}-slim`,
    );
  }

  /** Returns the base image with a JavaScript program added below /app. */
  async program(program: Program & { readonly kind: "node" }): Promise<string> {
    const files = await readTree(program.directory, "app");
    if (!files.some(({ path }) => path === `app/${program.entry}`))
      throw new ClusterError(`the program's entry ${program.entry} is not in ${program.directory}`);
    return this.#build("node", files, "COPY app /app");
  }

  /**
   * Returns an image of the toxiproxy-server at the path `binary`; the word `PATH` searches for it. For null, returns
   * the first that is available of the official image, this machine's binary, and Minos' built-in proxy server.
   */
  async toxiproxy(binary: string | null): Promise<ToxiproxyImage> {
    if (binary !== null) return this.#fromBinary(binary);
    const reasons: string[] = [];
    for (const find of [() => this.#official(officialToxiproxy), () => this.#fromBinary("PATH")]) {
      try {
        return withReasons(await find(), reasons);
      } catch (error) {
        this.signal.throwIfAborted();
        reasons.push(messageOf(error));
      }
    }
    return withReasons(await this.builtinProxy(), reasons);
  }

  async #official(reference: string): Promise<ToxiproxyImage> {
    this.#requireSs();
    await this.pull(reference);
    return { reference, kind: "official", description: `Toxiproxy, image ${reference}`, entrypoint: ["/toxiproxy"] };
  }

  async #fromBinary(binary: string): Promise<ToxiproxyImage> {
    const path = binary === "PATH" ? findProgram("toxiproxy-server") : binary;
    if (path === null)
      throw new ClusterError("there is no toxiproxy-server on PATH", "`bash docker/prepare.sh` builds one");
    this.#requireSs();
    const target = absolute(path);
    return {
      reference: await this.fromHost("toxiproxy", [target]),
      kind: "binary",
      description: `Toxiproxy, image made of ${path}`,
      entrypoint: [target],
    };
  }

  /** Throws ClusterError unless the `ss` of this machine can run in a container, to count the bytes of Toxiproxy. */
  #requireSs(): void {
    if (findProgram("ss") === null)
      throw new ClusterError(
        "Minos needs the program `ss` to measure the traffic of a real Toxiproxy, and this machine lacks it",
        "install iproute2, or use the built-in proxy",
      );
    this.#requireSamePlatform();
  }

  async builtinProxy(): Promise<ToxiproxyImage> {
    const files = [{ path: "proxy/server.mjs", content: Buffer.from(await bundleProxyServer()), mode: 0o644 }];
    const reference = await this.#build("toxiproxy", files, "COPY proxy /proxy");
    return {
      reference,
      kind: "builtin",
      description: `the built-in proxy, image made of ${this.userBaseImage ?? "this machine's Node.js"}`,
      entrypoint: ["node", "/proxy/server.mjs"],
    };
  }

  /** Returns the id of a local image, or null. */
  async #find(reference: string): Promise<string | null> {
    try {
      return (
        await this.#callEngine(`look for the image ${reference}`, () => this.docker.getImage(reference).inspect())
      ).Id;
    } catch (error) {
      if (error instanceof EngineError && error.status === 404) return null;
      throw error;
    }
  }

  /** Pulls a missing image. It first asks the registry whether the image exists, because a pull is slow to fail. */
  async pull(reference: string): Promise<void> {
    if ((await this.#find(reference)) !== null) return;
    try {
      const image = this.docker.getImage(reference);
      await this.#callEngine(`find ${reference} in its registry`, () => image.distribution(), registryAnswerMs);
    } catch (error) {
      this.signal.throwIfAborted();
      const reason = error instanceof EngineError ? error.reason : messageOf(error);
      throw new ClusterError(
        `the image ${reference} is not on this machine and cannot be pulled: ${reason}`,
        "check the image's name and your access to its registry, or load it with `docker load`; for a built-in system, --on local needs no image",
      );
    }

    // Once the pull has begun, it may take any time as long as it makes progress.
    const progress = await this.#callEngine(`pull ${reference}`, () => this.docker.pull(reference));
    await this.#awaitProgress(progress);
  }

  /** Builds an image of the base image and these files, and names it after a hash of both. */
  async #build(name: string, files: readonly ArchiveEntry[], copyInstruction: string): Promise<string> {
    for (let attempt = 1; ; attempt++) {
      const base = await this.#nodeBase();
      // The hash must change with the base image. Minos' own base is named after its content, so its name will do. The
      // name of a user's base image may later be given to another image, so its id is hashed instead.
      const salt = (base === this.userBaseImage ? await this.#find(base) : null) ?? base;
      const tag = hashEntries(files, salt).slice(0, 16);
      const reference = `${repository}/${name}:${tag}`;
      if ((await this.#find(reference)) !== null) return reference;

      try {
        const dockerfile = {
          path: "Dockerfile",
          content: Buffer.from(`FROM ${base}\n${copyInstruction}\n`),
          mode: 0o644,
        };
        await this.buildContext(reference, await packArchive([dockerfile, ...files]), {}, engineTimeoutMs);
        return reference;
      } catch (error) {
        // `docker image prune` may have removed the base since it was found. Then build the base again, once.
        if (attempt === 2 || (await this.#find(base)) !== null) throw error;
        this.#base = null;
      }
    }
  }

  /** Builds the image `reference` from `context`, a tar archive with a Dockerfile. The build has no network. */
  async buildContext(
    reference: string,
    context: Buffer,
    buildOptions: Pick<Docker.ImageBuildOptions, "dockerfile" | "buildargs">,
    stepTimeoutMs = importTimeoutMs,
  ): Promise<void> {
    const options = {
      ...buildOptions,
      t: reference,
      labels: { ...this.labels },
      rm: true,
      forcerm: true,
      networkmode: "none",
    };
    const progress = await this.#callEngine(
      `build the image ${reference}`,
      (abortSignal) => this.docker.buildImage(asFile(context), { ...options, abortSignal }),
      stepTimeoutMs,
    );
    await this.#awaitProgress(progress, stepTimeoutMs);
  }

  /**
   * Reads the progress messages of a build, an import or a pull to their end. Fails if they stall, or hold an error.
   */
  async #awaitProgress(stream: NodeJS.ReadableStream, idleTimeoutMs = engineTimeoutMs): Promise<void> {
    const readable = stream as Readable;
    let idleTimer: NodeJS.Timeout | undefined;
    const rearm = () => {
      clearTimeout(idleTimer);
      idleTimer = setTimeout(
        () => readable.destroy(new Error(`no progress within ${idleTimeoutMs / 1000} s`)),
        idleTimeoutMs,
      );
    };
    const stop = () => readable.destroy(new Error("stopped"));
    this.signal.addEventListener("abort", stop, { once: true });
    rearm();
    readable.on("data", rearm);

    try {
      await new Promise<void>((resolve, reject) => {
        readable.once("error", reject);
        this.docker.modem.followProgress(readable, (error, output: readonly { readonly error?: string }[] | null) => {
          const failure = error ?? output?.find((message) => message.error !== undefined)?.error;
          if (failure === undefined || failure === null) resolve();
          else reject(failure instanceof Error ? failure : new Error(failure));
        });
      });
    } finally {
      clearTimeout(idleTimer);
      this.signal.removeEventListener("abort", stop);
    }
  }

  #callEngine<T>(action: string, call: (signal: AbortSignal) => Promise<T>, timeoutMs = engineTimeoutMs): Promise<T> {
    return callEngine(action, call, { signal: this.signal, timeoutMs });
  }
}

/** docker-modem sends a Buffer as it is; the types of dockerode know only paths and streams. */
function asFile(archive: Buffer): NodeJS.ReadableStream {
  return archive as unknown as NodeJS.ReadableStream;
}

/** Adds the reasons why the preferred images were not used. */
function withReasons(image: ToxiproxyImage, reasons: readonly string[]): ToxiproxyImage {
  if (reasons.length === 0) return image;
  return { ...image, description: `${image.description} (${reasons.join("; ")})` };
}

/**
 * Runs `use`, and retries once with `isRetry` set if an image has disappeared. The retry must build the image again.
 * `docker image prune` knows no leases, and may remove an image that no container uses yet.
 */
export async function retryIfImageGone<T>(use: (isRetry: boolean) => Promise<T>): Promise<T> {
  try {
    return await use(false);
  } catch (error) {
    if (error instanceof EngineError && error.status === 404 && /no such image/i.test(error.reason)) return use(true);
    throw error;
  }
}
