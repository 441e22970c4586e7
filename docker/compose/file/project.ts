// Reads a compose project once, for all runs of a test, and finds every reason to refuse it before anything starts.
//
// A project is what Docker Compose makes of one or several compose files: their services, networks and volumes. Compose
// merges the files into a model (model.ts). Then this file finds the roles of the services (roles.ts), lists all
// containers (containers.ts), replaces the folders, volumes and networks in which the user may keep data by private ones
// (isolate.ts), and refuses what cannot be replaced (safety.ts). derive.ts later turns the result into the project of a
// single run.
import { createHash } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { mkdtempDisposable } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { either, unknownName, UsageError } from "../../../common/index.js";
import { ClusterError, processFolder } from "../../../cluster/index.js";
import { serviceUrlVariable } from "../../../extensions/applications/outside-service/service.js";
import { callEngine, cachedImageLabels, connectEngine, repository } from "../../index.js";
import { describeMentionedHosts } from "../seal/mentioned-hosts.js";
import { withoutResults } from "./build-contexts.js";
import { describeLeftOutJobs, withAllContainers } from "./containers.js";
import { withVolumesOfImages } from "./data.js";
import { projectFilesOf } from "./files.js";
import type { ObservedServices } from "./service-facts.js";
import { describeCopy, withPrivateResources, withPrivateCopies, type Copies } from "./isolate.js";
import { graceMsOf, mapValues, serviceUrlPlaceholder, without, type Model, type Service } from "./model.js";
import { findCompose, linesOf, type ComposeCall, type ComposeResult } from "./program.js";
import { extensionOf } from "./extension.js";
import { rolesOf, type Roles, type ServiceChoice } from "./roles.js";
import { assertSafe, sharesNothing } from "./safety.js";

/** How a caller cancels a long call of Compose, and hears of its progress. */
export type ProgressOptions = Pick<ComposeCall, "signal" | "onProgress">;

export interface Project {
  /** The path of the first file, as the user wrote it. */
  readonly file: string;
  /** All files that Compose has merged, in order. */
  readonly files: readonly string[];
  /** Compose's warnings, and what else the user must know about how the files were read. One line each. */
  readonly notes: readonly string[];
  /** The version of Docker Compose. */
  readonly version: string;
  /**
   * The user's project, made safe to run: each service has one container, each built image has a name that Minos chose,
   * and no service can change a file of the user.
   */
  readonly model: Model;
  /** The paths of which each run gets a private copy. */
  readonly copies: Copies;
  /** Whether several runs can use the project at once. */
  readonly isolatesRuns: boolean;
  readonly roles: Roles;
  /** Guesses the roles again, with further evidence: what `minos init` saw when it booted the project (../init.ts). */
  rolesAfter(observations: ObservedServices): Roles;
  /** A hash of the project. It changes with the files and their variables, but not with the folder that holds them. */
  readonly hash: string;
  /** How long the slowest node may take to end after its stop signal. */
  readonly stopTimeoutMs: number;
  /** Returns those of the variables that the files do not mention. */
  unused(variables: readonly string[]): Promise<readonly string[]>;
  /** Calls Compose on a project that was derived from this one (derive.ts), with this one's folder and variables. */
  call(args: readonly string[], derived: Model, progress?: ProgressOptions): Promise<ComposeResult>;
  /**
   * Builds the project's images, even if they exist, so that no test runs old code. After one call has succeeded, later
   * ones do nothing, unless an image has been removed since. Rejects with ClusterError.
   */
  build(progress?: ProgressOptions): Promise<void>;
}

/** The time limit for a call that may build or pull images. */
const downloadTimeoutMs = 30 * 60_000;
/** An error quotes this many of Compose's last lines. */
export const maxQuotedLines = 20;
/** The time allowed for the SIGKILL that ends a node which has outlasted its `stop_grace_period`. */
const killMs = 5_000;
const asJson = "--format=json";

/** Extracts the message from a warning of Compose, which has the form `time="…" level=warning msg="…"`. */
const withoutLogFields = (line: string): string => /\bmsg="(.*)"$/.exec(line)?.[1]?.replaceAll(/\\(.)/g, "$1") ?? line;

/** Runs `docker compose config` with these active profiles and further options. */
type ReadConfig = (profiles: readonly string[], ...options: readonly string[]) => Promise<ComposeResult>;

interface ActiveServices {
  /** The project with the services that start. */
  readonly model: Model;
  /** Maps each service that a profile keeps from starting to the advice that would start it. */
  readonly inactive: Readonly<Record<string, string>>;
  /** Compose's warnings. */
  readonly warnings: readonly string[];
}

/**
 * Reads the project that consists of one or several files. `variables` override those of the environment.
 * Rejects with UsageError if the project is wrong or unsafe, and with ClusterError if Compose is missing.
 */
export async function readProject(
  fileOrFiles: string | readonly string[],
  choice: ServiceChoice = {},
  variables: Readonly<Record<string, string>> = {},
): Promise<Project> {
  const namedFiles = [fileOrFiles].flat();
  const [file = ""] = namedFiles;
  const files = projectFilesOf(namedFiles);
  assertFilesExist(files);

  const program = await findCompose();
  const folder = dirname(resolve(files[0] ?? file));
  const texts = files.map((path) => readFileSync(path, "utf8"));
  const environment = { [serviceUrlVariable]: serviceUrlPlaceholder, ...variables };
  const readConfig: ReadConfig = (profiles, ...options) => {
    const fileArgs = files.map((path) => `--file=${resolve(path)}`);
    const profileArgs = profiles.map((profile) => `--profile=${profile}`);
    return program.call({ args: [...fileArgs, ...profileArgs, "config", ...options], environment });
  };

  // Errors about roles name the last file that has a section `x-minos`.
  const fileOfRoles = files.findLast((_, index) => texts[index]?.includes("x-minos")) ?? file;
  const { model: original, inactive, warnings } = await readActiveServices(readConfig, files, fileOfRoles, choice);

  const roles = rolesOf(original, fileOfRoles, choice, inactive);
  const containers = withOwnImages(withAllContainers(original));
  const { model: copied, copies } = withPrivateCopies(containers, folder, roles.allowed);
  const { model: isolated, notes: replacementNotes } = withPrivateResources(copied, roles.allowed);
  assertSafe(isolated, file, roles.allowed);
  const model = await withVolumesOfImages({ model: isolated, roles }, volumesOfImage);

  const notes = [
    ...(files.length > namedFiles.length ? [`the project is ${files.join(" with ")}`] : []),
    ...new Set(warnings.map((warning) => `Docker Compose warns: ${warning}`)),
    ...Object.entries(inactive).map(([name, advice]) => `${name} does not start, because of its profile; ${advice}`),
    ...describeLeftOutJobs(original),
    ...replacementNotes,
    ...Object.values(copies).map(describeCopy),
    ...describeMentionedHosts(model, roles),
  ];
  const call: Project["call"] = (args, derived, progress) =>
    program.call({
      ...progress,
      args: ["--project-directory", folder, ...args],
      model: derived,
      environment: variables,
      timeoutMs: downloadTimeoutMs,
    });
  // The hash leaves out the sections that contain the project's name, because Compose takes that from the folder.
  const hashedText = JSON.stringify(without(original, "name", "networks", "volumes", "secrets", "configs"));
  // The build of the images, once it has begun. A failed build is forgotten, so that the next call tries again.
  let built: Promise<void> | null = null;

  return {
    file,
    files,
    notes,
    copies,
    isolatesRuns: sharesNothing(model, roles.allowed) && roles.allowedHosts.length === 0,
    version: program.version,
    call,
    model,
    roles,
    rolesAfter: (observations) => rolesOf(original, fileOfRoles, { ...choice, observations }, inactive),
    hash: hashOf(hashedText.replaceAll(folder, ".")),
    stopTimeoutMs: killMs + Math.max(...roles.nodes.map((node) => graceMsOf(model.services[node] ?? {}))),
    unused: async (names) => {
      const absent = absentFrom(texts.join("\n"), names);
      if (absent.length === 0) return absent;
      // The files may include others, which only Compose finds. So the merged project is searched too.
      const { output } = await readConfig(choice.profiles ?? [], "--no-interpolate");
      return absentFrom(output, absent);
    },
    build: async (progress) => {
      // `minos clean` may have removed the images between two runs, when no run had a lease on them.
      const earlier = built;
      await earlier;
      if (earlier !== null && !(await hasBuiltImages(model)) && built === earlier) built = null;

      built ??= buildImages(call, model, progress);
      built.catch(() => {
        built = null;
      });
      return built;
    },
  };
}

function assertFilesExist(files: readonly string[]): void {
  const missing = files.find((path) => statSync(path, { throwIfNoEntry: false })?.isFile() !== true);
  if (missing === undefined) return;
  throw new UsageError(
    `--compose: there is no file ${missing}`,
    "give the path of a file such as compose.yml, with commas between several files. " +
      "If the path comes from a stored run, run this command in the folder in which you started that run",
  );
}

/** Reads the project twice, with the chosen profiles and with all of them, to learn which services are left out. */
async function readActiveServices(
  readConfig: ReadConfig,
  files: readonly string[],
  fileOfRoles: string,
  { profiles: chosenProfiles = [] }: ServiceChoice,
): Promise<ActiveServices> {
  const parse = ({ isOk, output, errors }: ComposeResult): Model => {
    const reason = errors.slice(-maxQuotedLines).map(withoutLogFields).join("; ");
    if (!isOk) throw new UsageError(`Docker Compose refuses ${files.join(" with ")}: ${reason}`);
    return { services: {}, ...(JSON.parse(output) as Pick<Model, "name">) };
  };
  const [active, whole] = await Promise.all([readConfig(chosenProfiles, asJson), readConfig(["*"], asJson)]);

  let model = parse(active);
  const { client } = extensionOf(model, fileOfRoles);
  // Users give the client's service a profile, so that a plain `docker compose up` does not start it. Minos needs that
  // service, and adds it even though its profile is not active.
  if (client !== undefined && !(client in model.services)) model = withService(model, parse(whole), client);

  // Reading the project with all profiles may fail, because a service of an inactive profile may lack its `env_file`.
  // Such a failure is harmless, and only leaves the list of inactive services empty.
  const leftOut = without(whole.isOk ? parse(whole).services : {}, ...Object.keys(model.services));

  // Compose ignores an unknown profile, so a typing error would silently test fewer services. Minos refuses it.
  const known = new Set(Object.values({ ...leftOut, ...model.services }).flatMap(({ profiles = [] }) => profiles));
  const unknown = chosenProfiles.find((profile) => profile !== "*" && !known.has(profile));
  if (unknown !== undefined && known.size > 0) throw unknownName("profile", unknown, known, "--profile: ");

  const inactive = mapValues(leftOut, ({ profiles = [] }) => {
    const options = profiles.map((profile) => `--profile ${profile}`);
    return `add ${either(options)}`;
  });
  return { model, inactive, warnings: active.errors.map(withoutLogFields) };
}

/** Returns the variables that the text of a compose file does not mention. */
const absentFrom = (text: string, names: readonly string[]): readonly string[] =>
  names.filter((name) => !mentionsVariable(text, name));

function mentionsVariable(text: string, name: string): boolean {
  if (!/^\w+$/.test(name)) return false;

  // `$NAME` or `${NAME}`.
  const reference = `\\$\\{?${name}\\b`;
  // A name without a value, which `environment` passes on from the shell.
  const bareName = `[\\s[,{]${name}(?::| null|: null)? *(?:[,\\]}]|$)`;
  return new RegExp(`${reference}|${bareName}`, "m").test(text);
}

const hashOf = (text: string): string => createHash("sha256").update(text).digest("hex");

/** Adds the service `name` to the `active` project, with all that it depends on. `whole` has all profiles. */
function withService(active: Model, whole: Model, name: string): Model {
  const wanted = new Set([...Object.keys(active.services), name]);
  // A loop over a Set also visits the items that are added meanwhile.
  for (const service of wanted) {
    for (const dependency of Object.keys(whole.services[service]?.depends_on ?? {})) wanted.add(dependency);
  }

  const entries = Object.entries(whole.services).filter(([service]) => wanted.has(service));
  return { ...whole, services: Object.fromEntries(entries) };
}

/**
 * Renames the images that the project builds, because a build must not move the user's tags or fill the user's caches.
 * The name is a hash of the `build` section, so equal builds share one image, which later runs reuse.
 */
function withOwnImages(model: Model): Model {
  const imageOf = ({ build }: Service): string => `${repository}/compose:${hashOf(JSON.stringify(build)).slice(0, 16)}`;
  const builders = Object.values(model.services).filter(({ build }) => build !== undefined);

  const services = mapValues(model.services, (service): Service => {
    // A service without a `build` may use the image that another service builds.
    const builder = service.build === undefined ? builders.find(({ image }) => image === service.image) : service;
    if (builder?.build === undefined) return service;

    const labels = { ...builder.build.labels, ...cachedImageLabels() };
    const build = { ...without(builder.build, "tags", "cache_to", "x-bake"), labels };
    return { ...service, image: imageOf(builder), build, pull_policy: "never" };
  });
  return { ...model, services };
}

/** Resolves to null if the image is not on this machine. */
const inspectImage = (image: string) =>
  callEngine(`inspect ${image}`, () => connectEngine().getImage(image).inspect()).catch(() => null);

/** Returns the `VOLUME` paths of an image, or none if the image is not on this machine. */
async function volumesOfImage(image: string): Promise<string[]> {
  const found = await inspectImage(image);
  return Object.keys(found?.Config.Volumes ?? {});
}

/** Whether all images that the project builds are on this machine. */
async function hasBuiltImages(model: Model): Promise<boolean> {
  const builders = Object.values(model.services).filter(({ build }) => build !== undefined);
  const found = await Promise.all(builders.map(({ image = "" }) => inspectImage(image)));
  return !found.includes(null);
}

async function buildImages(call: Project["call"], model: Model, progress?: ProgressOptions): Promise<void> {
  const all = Object.entries(model.services).filter(([, { build }]) => build !== undefined);
  // One service for each image, because services with equal builds share their image.
  const distinct = new Map(all.map(([name, { image }]) => [image, name]));
  if (distinct.size === 0) return;

  await using folder = await mkdtempDisposable(join(processFolder(), "build-"));
  const services = { ...model.services };
  for (const name of distinct.values()) {
    const service = services[name] ?? {};
    services[name] = { ...service, build: await withoutResults(service.build ?? {}, join(folder.path, name)) };
  }

  const earlier = await Promise.all(distinct.keys().map((image = "") => inspectImage(image)));
  const args = ["build", ...distinct.values()];
  const { isOk, output, errors } = await call(args, { ...model, services }, progress);
  if (!isOk)
    throw new ClusterError(
      `Docker Compose could not build ${[...distinct.values()].join(", ")}`,
      "`docker compose build` shows the whole output",
      [...linesOf(output), ...errors].slice(-maxQuotedLines),
    );
  for (const image of earlier) if (image !== null) await removeIfReplaced(image.Id);
}

/**
 * With `COPY . .`, each edit of the client and each log in the project makes a new image, and the one before loses its
 * name. The engine refuses to remove it while another run has a container of it, and `minos clean` then does that later.
 */
async function removeIfReplaced(id: string): Promise<void> {
  if ((await inspectImage(id))?.RepoTags.length !== 0) return;
  await callEngine(`remove ${id}`, () => connectEngine().getImage(id).remove()).catch(() => undefined);
}
