// Finds the CA bundles that a service sees: the files from which its programs learn which authorities to trust.
//
// A bundle may lie in the image or in a mount, and a library may bring its own. So Minos looks from inside: a short-lived
// container with the service's image and mounts, and without a network, runs the image's `find`. An image that lacks
// this program is still searched at the usual places of a system, and at the paths that the service's settings name.
import type { IncomingMessage } from "node:http";
import { posix } from "node:path";
import type { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import type Docker from "dockerode";
import { allOrFirstError, isWithin } from "../../../common/index.js";
import { ClusterError } from "../../../cluster/index.js";
import { callEngine, inspectContainer, labelsOf, readArchive } from "../../index.js";
import { shortNameOf } from "../file/derive.js";
import { unescapeDollars, without, type Model, type Mount, type Service } from "../file/model.js";
import { maxQuotedLines } from "../file/project.js";
import { realPathIn } from "../service-disks.js";
import type { StartOptions } from "../start.js";
import { defaultStorePassword } from "./java-store.js";

export type SearchOptions = Pick<StartOptions, "docker" | "identity" | "project" | "signal" | "onProgress">;

export interface FoundFile {
  /** The path has no links. */
  readonly path: string;
  readonly content: Buffer;
}

export interface Access {
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
}

export interface Bundles {
  /** The content of each file that may be a bundle, by its path without links. */
  readonly files: ReadonlyMap<string, Buffer>;
  /** The one among `files` that the operating system keeps. */
  readonly systemBundle?: string | undefined;
  /** For each of `bundleVariables` that the service or its image sets, that file, or null if there is none. */
  readonly ofVariables: ReadonlyMap<string, FoundFile | null>;
  /** The paths at which a new authority becomes a part of each system bundle that the container builds from then on. */
  readonly anchors: readonly string[];
  /** The file in which Debian and Alpine list the anchors that count. */
  readonly anchorList: FoundFile | null;
  /** The files and anchors that belong to the container alone and can be written, with the access that they must keep. */
  readonly ownFiles: ReadonlyMap<string, Access>;
  readonly javaPassword: string;
}

/** The variables in which a user may name a bundle. */
const bundleVariables = [
  "SSL_CERT_FILE",
  "NODE_EXTRA_CA_CERTS",
  "REQUESTS_CA_BUNDLE",
  "CURL_CA_BUNDLE",
  "AWS_CA_BUNDLE",
  "HTTPLIB2_CA_CERTS",
  "GRPC_DEFAULT_SSL_ROOTS_FILE_PATH",
  "DENO_CERT",
];
/** The paths at which systems, certifi, Stripe, Twilio, botocore, httplib2, gRPC and the JDK keep their bundles. */
const pathPatterns = ["*/ssl/cert.pem", "*/roots.pem", "*/cacerts"];
const namePatterns = ["cacert", "ca[-_]cert", "ca[-_]bundle"].flatMap((name) =>
  ["pem", "crt", "txt"].map((suffix) => `*${name}*.${suffix}`),
);
const systemBundles = ["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/cert.pem"];
/**
 * `update-ca-certificates` and `update-ca-trust` build the system's bundle from these folders. Each system has a further one for its
 * administrator, but that is where users mount their own authorities.
 */
const anchorFolders = [
  "/usr/share/ca-certificates",
  "/usr/share/pki/ca-trust-source/anchors",
  "/usr/share/pki/trust/anchors",
];
const anchorListPath = "/etc/ca-certificates.conf";
export const anchorName = "minos-test-run.crt";
const maxFileBytes = 4 * 2 ** 20;
const maxFiles = 100;
const searchTimeoutMs = 120_000;

/** The volumes of the run must stay empty until their services fill them, so the search gets anonymous ones instead. */
function mountsToSearch({ volumes = [] }: Service, { project }: SearchOptions): readonly Mount[] {
  return volumes
    .filter(({ target }) => !target.startsWith("/dev/"))
    .map((mount) =>
      mount.type === "volume" && !Object.hasOwn(project.copies, mount.source ?? "")
        ? without(mount, "source", "volume")
        : mount,
    );
}

function searcherFor(name: string, service: Service, options: SearchOptions): Service {
  const volumes = mountsToSearch(service, options);
  const tests = [
    ...pathPatterns.flatMap((pattern) => ["-o", "-path", pattern]),
    ...namePatterns.flatMap((pattern) => ["-o", "-name", pattern]),
  ].slice(1);
  const starts = ["/", ...volumes.map(({ target }) => target)];
  const kept = ["image", "platform", "pull_policy", "environment", "working_dir", "secrets", "configs"];
  return {
    ...Object.fromEntries(Object.entries(service).filter(([field]) => kept.includes(field))),
    volumes,
    entrypoint: ["find", ...starts, "-xdev", "-type", "f", "(", ...tests, ")"],
    command: [],
    user: "0:0",
    tty: true,
    network_mode: "none",
    healthcheck: { disable: true },
    logging: { driver: "json-file" },
    container_name: shortNameOf(options.identity, `bundles-${name}`),
    labels: labelsOf(options.identity, "volume"),
  };
}

/** Returns the bundles of these services, in their order. Rejects with ClusterError. */
export async function findBundles(model: Model, names: readonly string[], options: SearchOptions) {
  const { docker, project, signal, onProgress } = options;
  const searchers = names.map((name) => ({ name, searcher: searcherFor(name, model.services[name] ?? {}, options) }));
  const services = Object.fromEntries(searchers.map(({ name, searcher }) => [`${name}-minos-bundles`, searcher]));

  const args = ["up", "--no-start", "--no-build"];
  const { isOk, errors } = await project.call(
    args,
    { ...without(model, "networks"), services },
    { signal, onProgress },
  );
  if (!isOk)
    throw new ClusterError(
      `Docker Compose could not create the containers in which Minos looks for the CA bundles of ${names.join(", ")}`,
      null,
      errors.slice(-maxQuotedLines),
    );

  return allOrFirstError(
    searchers.map(async ({ name, searcher }) => {
      const container = docker.getContainer(searcher.container_name ?? "");
      const bundles = await bundlesIn(container, name, model.services[name] ?? {}, signal);
      await callEngine(`remove ${container.id}`, () => container.remove({ force: true, v: true }));
      return bundles;
    }),
  );
}

async function bundlesIn(
  container: Docker.Container,
  name: string,
  service: Service,
  signal: AbortSignal,
): Promise<Bundles> {
  const { Config, Mounts } = await inspectContainer(container, name);
  const environment = new Map(Config.Env.map((entry) => entry.split(/=(.*)/s, 2) as [string, string]));
  const foundPaths = await search(container, signal);

  const isOwn = await ownershipIn(container, service, Mounts);
  const ownFiles = new Map<string, Access>();
  const read = async (path: string): Promise<FoundFile | null> => {
    const file = await readFile(container, posix.resolve("/", Config.WorkingDir, path));
    if (file !== null && isOwn(file.path)) ownFiles.set(file.path, { mode: file.mode, uid: file.uid, gid: file.gid });
    return file;
  };

  const words = [...(service.entrypoint ?? []), ...(service.command ?? [])].map(unescapeDollars);
  const settings = [...environment.values(), ...words].join(" ");
  const javaProperty = (property: string) => new RegExp(`-Djavax\\.net\\.ssl\\.${property}=(\\S+)`).exec(settings)?.[1];

  const files = new Map<string, Buffer>();
  let systemBundle: string | undefined;
  const paths = new Set([...systemBundles, javaProperty("trustStore") ?? [], ...foundPaths].flat());
  for (const path of paths.values().take(maxFiles)) {
    const file = await read(path);
    if (file !== null) files.set(file.path, file.content);
    if (systemBundles.includes(path)) systemBundle ??= file?.path;
  }

  const ofVariables = new Map<string, FoundFile | null>();
  for (const variable of bundleVariables) {
    const path = environment.get(variable) ?? "";
    if (path !== "") ofVariables.set(variable, await read(path));
  }

  const folders = await Promise.all(anchorFolders.map((folder) => realPathIn(container, folder).catch(() => [])));
  const anchors = folders
    .flat()
    .map((folder) => posix.join(folder, anchorName))
    .filter(isOwn);
  for (const anchor of anchors) ownFiles.set(anchor, { mode: 0o644, uid: 0, gid: 0 });

  const anchorList = anchors.length === 0 ? null : await read(anchorListPath);
  const javaPassword = javaProperty("trustStorePassword") ?? defaultStorePassword;
  return { files, systemBundle, ofVariables, anchors, anchorList, ownFiles, javaPassword };
}

/**
 * Returns whether a path without links lies in the container's own writable layer. A write to any other path could reach a folder
 * of this machine, such as its own /etc/ssl/certs. The engine follows links when it mounts, so the mounts are resolved too.
 */
async function ownershipIn(
  container: Docker.Container,
  service: Service,
  mounts: Docker.ContainerInspectInfo["Mounts"],
): Promise<(path: string) => boolean> {
  // The search has not seen the mounts that come from another container.
  if (service["read_only"] === true || service["volumes_from"] !== undefined) return () => false;

  const inMemory = [service["tmpfs"] ?? []].flat().map((entry) => entry.replace(/:.*/, ""));
  const realTargets = await Promise.all([
    // A mount whose place is unknown may be anywhere.
    ...mounts.map(({ Destination }) => realPathIn(container, Destination).catch(() => "/")),
    ...inMemory.map((target) => realPathIn(container, target).catch(() => target)),
  ]);
  return (path) => !realTargets.some((target) => isWithin(path, target));
}

async function search(container: Docker.Container, signal: AbortSignal): Promise<readonly string[]> {
  const hasFind = await container.start().then(
    () => true,
    () => false,
  );
  if (!hasFind) return [];

  const read = async (abortSignal: AbortSignal) =>
    text(await container.logs({ follow: true, stdout: true, abortSignal }));
  const output = await callEngine("look for CA bundles", read, { timeoutMs: searchTimeoutMs, signal });
  return output.split(/\r?\n/).filter((line) => line.startsWith("/"));
}

/** What the engine says about a path. `linkTarget` is the end of a chain of links. */
interface PathStat {
  readonly size: number;
  readonly mode: number;
  readonly linkTarget: string;
}

/** Returns null unless the path leads to a regular file that is not too large. */
async function readFile(container: Docker.Container, path: string): Promise<(FoundFile & Access) | null> {
  const answer = (await container.infoArchive({ path }).catch(() => null)) as IncomingMessage | null;
  const header = answer?.resume().headers["x-docker-container-path-stat"];
  if (typeof header !== "string") return null;

  const { size, mode, linkTarget } = JSON.parse(Buffer.from(header, "base64").toString()) as PathStat;
  if (linkTarget !== "" && linkTarget !== path) return readFile(container, linkTarget);
  // The bits above the permissions say that the path is a folder, a device or the like.
  if (mode > 0o777 || size > maxFileBytes) return null;

  const [file] = await callEngine(`read ${path}`, async () =>
    readArchive((await container.getArchive({ path })) as Readable),
  );
  return file === undefined ? null : { ...file, path: await realPathIn(container, path) };
}
