// The images of a run. Each is named after a hash of its files, so later runs reuse it. Minos
// downloads only images that the user or a system names, and the official Toxiproxy.
// - base: this machine's Node.js, `sh` and `ss` with their libraries, or the user's image
// - node: base + the program of the system under test
// - packets: base + this machine's packet filter
// - toxiproxy: the official image, or base + the local toxiproxy-server or the built-in server
import { resolve as absolute } from "node:path";
import type { Readable } from "node:stream";
import type Docker from "dockerode";
import { findProgram, ClusterError, type Program } from "../cluster/index.js";
import { bundleProxyServer } from "../cluster/toxiproxy/index.js";
import { hashEntries, packArchive, readTree, type ArchiveEntry } from "./archive.js";
import { ask, EngineError, engineTimeoutMs, messageOf, type EngineInfo } from "./engine.js";
import { FileChanged, HostFiles } from "./host-files.js";

/** Names a registry that does not exist, so an engine finds these images only locally. */
export const repository = "minos.local";
/** Short, because a registry behind a firewall may never answer, and every boot would wait. */
const registryAnswerMs = 2_500;
/** The engine answers only when it has read and unpacked all files. */
const importMs = 300_000;
/** A build or an update of a package may replace files during an import. */
const importAttempts = 3;
export const officialToxiproxy = "ghcr.io/shopify/toxiproxy:2.12.0";

export interface ToxiproxyImage {
  readonly reference: string;
  readonly kind: "official" | "binary" | "builtin";
  /** For the run's details. */
  readonly description: string;
  /** Takes `--host` and `--port`. */
  readonly entrypoint: readonly string[];
}

export class Images {
  #base: Promise<string> | null = null;

  constructor(
    private readonly docker: Docker,
    private readonly engine: EngineInfo,
    private readonly labels: Readonly<Record<string, string>>,
    /** An image with Node.js that the user named. */
    private readonly named: string | null,
    private readonly signal: AbortSignal,
  ) {}

  /** The named image, pulled when it is not there; else the host's own. */
  async #nodeBase(): Promise<string> {
    if (this.named === null) return this.hostBase();
    await this.pull(this.named);
    return this.named;
  }

  hostBase(): Promise<string> {
    this.#base ??= this.fromHost("base", []);
    return this.#base;
  }

  /** An image with these files, folders and programs of this machine, and those of the base. */
  fromHost(name: string, wanted: readonly string[]): Promise<string> {
    return this.withOnly(name, [...wanted, process.execPath, "/bin/sh", ...(findProgram("ss") === null ? [] : ["ss"])]);
  }

  /** An image with only these, and the libraries that they need. */
  async withOnly(name: string, wanted: readonly string[]): Promise<string> {
    this.#requireSameKind();
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#import(name, await HostFiles.of(wanted));
      } catch (error) {
        if (!(error instanceof FileChanged) || attempt === importAttempts) throw error;
      }
    }
  }

  /** An archive that fails ends its request, so the engine names no image after its hash. */
  async #import(name: string, files: HostFiles): Promise<string> {
    const repo = `${repository}/${name}`;
    const tag = files.hash().slice(0, 16);
    const reference = `${repo}:${tag}`;
    if ((await this.#find(reference)) !== null) return reference;
    const labels = Object.entries(this.labels).map(([name, value]) => `LABEL ${name}=${JSON.stringify(value)}`);
    const changes = [`ENV PATH=${JSON.stringify(files.searchPath)}`, "WORKDIR /", ...labels].join("\n");
    const progress = await this.#ask(
      `import the image ${reference}`,
      (abortSignal) => this.docker.importImage(files.archive(), { repo, tag, changes, abortSignal }),
      importMs,
    );
    await this.#follow(progress);
    return reference;
  }

  /** The host's programs run in a container only on the same operating system and processor. */
  #requireSameKind(): void {
    const arch = { x64: "amd64", arm64: "arm64", ia32: "386", arm: "arm" }[process.arch as string] ?? process.arch;
    if (process.platform === this.engine.os && arch === this.engine.arch) return;
    throw new ClusterError(
      `this machine's Node.js (${process.platform}/${arch}) does not run in the engine's containers (${this.engine.os}/${this.engine.arch})`,
      `name a base image with Node.js, e.g. node:${process.versions.node.split(".")[0]}-slim`,
    );
  }

  /** base + program. */
  async program(program: Program & { readonly kind: "node" }): Promise<string> {
    const files = await readTree(program.directory, "app");
    if (!files.some(({ path }) => path === `app/${program.entry}`))
      throw new ClusterError(`the program's entry ${program.entry} is not in ${program.directory}`);
    return this.#build("node", files, "COPY app /app");
  }

  /** Without a `named` program, it tries the official image, the local binary, then the built-in proxy. */
  async toxiproxy(named: string | null): Promise<ToxiproxyImage> {
    if (named !== null) return this.#fromBinary(named);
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

  async #fromBinary(named: string): Promise<ToxiproxyImage> {
    const path = named === "PATH" ? findProgram("toxiproxy-server") : named;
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

  #requireSs(): void {
    if (findProgram("ss") === null)
      throw new ClusterError(
        "the real Toxiproxy's bytes are counted by `ss`, which this machine lacks",
        "install iproute2, or use the built-in proxy",
      );
    this.#requireSameKind();
  }

  async builtinProxy(): Promise<ToxiproxyImage> {
    const files = [{ path: "proxy/server.mjs", content: Buffer.from(await bundleProxyServer()), mode: 0o644 }];
    const reference = await this.#build("toxiproxy", files, "COPY proxy /proxy");
    return {
      reference,
      kind: "builtin",
      description: `the built-in proxy, image made of ${this.named ?? "this machine's Node.js"}`,
      entrypoint: ["node", "/proxy/server.mjs"],
    };
  }

  /** Returns the id of a local image, or null. */
  async #find(reference: string): Promise<string | null> {
    try {
      return (await this.#ask(`look for the image ${reference}`, () => this.docker.getImage(reference).inspect())).Id;
    } catch (error) {
      if (error instanceof EngineError && error.status === 404) return null;
      throw error;
    }
  }

  /** Pulls a missing image. Asks the registry first, because a pull is slow to fail. */
  async pull(reference: string): Promise<void> {
    if ((await this.#find(reference)) !== null) return;
    try {
      const image = this.docker.getImage(reference);
      await this.#ask(`find ${reference} in its registry`, () => image.distribution(), registryAnswerMs);
    } catch (error) {
      this.signal.throwIfAborted();
      const reason = error instanceof EngineError ? error.reason : messageOf(error);
      throw new ClusterError(
        `the image ${reference} is not on this machine and cannot be pulled: ${reason}`,
        "load it with `docker load`, or use this machine's own programs",
      );
    }
    // Once the pull has begun, it may take any time as long as it makes progress.
    const progress = await this.#ask(`pull ${reference}`, () => this.docker.pull(reference));
    await this.#follow(progress);
  }

  /** FROM base + files, named after both. */
  async #build(name: string, files: readonly ArchiveEntry[], copy: string): Promise<string> {
    for (let attempt = 1; ; attempt++) {
      const base = await this.#nodeBase();
      // Our base is named after its content. The user's tag may move to another image.
      const salt = (base === this.named ? await this.#find(base) : null) ?? base;
      const tag = hashEntries(files, salt).slice(0, 16);
      const reference = `${repository}/${name}:${tag}`;
      if ((await this.#find(reference)) !== null) return reference;
      try {
        const dockerfile = { path: "Dockerfile", content: Buffer.from(`FROM ${base}\n${copy}\n`), mode: 0o644 };
        await this.buildContext(reference, await packArchive([dockerfile, ...files]), {}, engineTimeoutMs);
        return reference;
      } catch (error) {
        // A clean-up may have taken the base away since it was found.
        if (attempt === 2 || (await this.#find(base)) !== null) throw error;
        this.#base = null;
      }
    }
  }

  /** Builds a tar archive with a Dockerfile, without a network. `patienceMs` limits each step. */
  async buildContext(
    reference: string,
    context: Buffer,
    more: Pick<Docker.ImageBuildOptions, "dockerfile" | "buildargs">,
    patienceMs = importMs,
  ): Promise<void> {
    const options = { ...more, t: reference, labels: { ...this.labels }, rm: true, forcerm: true, networkmode: "none" };
    const progress = await this.#ask(
      `build the image ${reference}`,
      (abortSignal) => this.docker.buildImage(asFile(context), { ...options, abortSignal }),
      patienceMs,
    );
    await this.#follow(progress, patienceMs);
  }

  /** Reads progress messages to the end. Fails after `patienceMs` without one. */
  async #follow(stream: NodeJS.ReadableStream, patienceMs = engineTimeoutMs): Promise<void> {
    const readable = stream as Readable;
    let idle: NodeJS.Timeout | undefined;
    const rearm = () => {
      clearTimeout(idle);
      idle = setTimeout(() => readable.destroy(new Error(`no progress within ${patienceMs / 1000} s`)), patienceMs);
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
      clearTimeout(idle);
      this.signal.removeEventListener("abort", stop);
    }
  }

  #ask<T>(what: string, call: (signal: AbortSignal) => Promise<T>, timeoutMs = engineTimeoutMs): Promise<T> {
    return ask(what, call, { signal: this.signal, timeoutMs });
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
 * Runs `use`, and retries once with `anew` set if an image has disappeared.
 * A concurrent clean-up may remove an image that no container uses yet.
 */
export async function unlessImageGone<T>(use: (anew: boolean) => Promise<T>): Promise<T> {
  try {
    return await use(false);
  } catch (error) {
    if (error instanceof EngineError && error.status === 404 && /no such image/i.test(error.reason)) return use(true);
    throw error;
  }
}
