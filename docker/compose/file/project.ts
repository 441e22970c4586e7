// Reads a compose file, and finds every reason to refuse it before anything starts.
import { createHash } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { either, unknownName, UsageError } from "../../../common/index.js";
import { ClusterError } from "../../../cluster/index.js";
import { ask, cachedImageLabels, connectEngine, repository } from "../../index.js";
import { withVolumesOfImages } from "./data.js";
import { projectFilesOf } from "./files.js";
import type { Observations } from "./guess.js";
import { describeCopy, withOwnResources, withPrivateCopies, type Copies } from "./isolate.js";
import { graceMsOf, mapValues, without, withSingleContainers, type Model, type Service } from "./model.js";
import { findCompose, linesOf, type ComposeCall, type Printed } from "./program.js";
import { extensionOf, rolesOf, type Roles, type ServiceChoice } from "./roles.js";
import { assertSafe } from "./safety.js";

export type Watch = Pick<ComposeCall, "signal" | "tell">;

export interface Project {
  /** The first path, as the user wrote it. */
  readonly file: string;
  /** All files that Compose has merged, in order. */
  readonly files: readonly string[];
  /** Compose's warnings, and what else the user must know about how the files were read. One line each. */
  readonly notes: readonly string[];
  /** The version of Docker Compose. */
  readonly version: string;
  /** Each of its services has one container, each image that it builds has a name of Minos, and it changes no file of the user's. */
  readonly model: Model;
  readonly copies: Copies;
  readonly roles: Roles;
  /** The roles, if the guess also knows what a boot has shown. */
  rolesAfter(seen: Observations): Roles;
  /** Changes with the file and its variables, but not with the folder that holds it. */
  readonly hash: string;
  /** How long the slowest node may take to end after its stop signal. */
  readonly stopTimeoutMs: number;
  /** Those of these variables that the file does not mention. */
  unused(variables: readonly string[]): Promise<readonly string[]>;
  /** Calls Compose on a derived project, with the folder and the variables of this one. */
  call(args: readonly string[], derived: Model, watch?: Watch): Promise<Printed>;
  /** Builds the images at the first call, so that no run tests old code. Rejects with ClusterError. */
  build(watch?: Watch): Promise<void>;
}

/** A build or a pull may download much. */
const downloadMs = 30 * 60_000;
export const printedLines = 20;
/** Time for the kill that follows a grace period. */
const killMs = 5_000;
const asJson = "--format=json";

/** Compose logs a warning as `time="…" level=warning msg="…"`. */
const withoutLogFields = (line: string): string => /\bmsg="(.*)"$/.exec(line)?.[1]?.replaceAll(/\\(.)/g, "$1") ?? line;

/** `variables` come before those of the environment. Throws UsageError, or ClusterError without Compose. */
export async function readProject(
  named: string | readonly string[],
  choice: ServiceChoice = {},
  variables: Readonly<Record<string, string>> = {},
): Promise<Project> {
  const [file = ""] = [named].flat();
  const files = projectFilesOf([named].flat());
  const lacking = files.find((one) => statSync(one, { throwIfNoEntry: false })?.isFile() !== true);
  if (lacking !== undefined)
    throw new UsageError(
      `--compose: there is no file ${lacking}`,
      "give the path of a file such as compose.yml; a comma separates files",
    );
  const program = await findCompose();
  const folder = dirname(resolve(files[0] ?? file));
  const texts = files.map((one) => readFileSync(one, "utf8"));
  const config = (profiles: readonly string[], ...options: readonly string[]): Promise<Printed> => {
    const project = [...files.map((one) => `--file=${resolve(one)}`), ...profiles.map((one) => `--profile=${one}`)];
    return program.call({ args: [...project, "config", ...options], environment: variables });
  };
  const modelOf = ({ isOk, output, errors }: Printed): Model => {
    const why = errors.slice(-printedLines).map(withoutLogFields).join("; ");
    if (!isOk) throw new UsageError(`Docker Compose refuses ${files.join(" with ")}: ${why}`);
    return { services: {}, ...(JSON.parse(output) as Pick<Model, "name">) };
  };
  const [active, whole] = await Promise.all([config(choice.profiles ?? [], asJson), config(["*"], asJson)]);
  let given = modelOf(active);
  const fileOfRoles = files.findLast((_, at) => texts[at]?.includes("x-minos")) ?? file;
  const { client } = extensionOf(given, fileOfRoles);
  // A profile keeps the client's service from a plain `docker compose up`.
  if (client !== undefined && !(client in given.services)) given = withService(given, modelOf(whole), client);
  // A service that does not start may well lack its `env_file`.
  const others = without(whole.isOk ? modelOf(whole).services : {}, ...Object.keys(given.services));
  // Compose ignores an unknown profile, so a typing error would test fewer services.
  const known = new Set(Object.values({ ...others, ...given.services }).flatMap(({ profiles = [] }) => profiles));
  const odd = choice.profiles?.find((one) => one !== "*" && !known.has(one));
  if (odd !== undefined && known.size > 0) throw unknownName("profile", odd, known, "--profile: ");
  const inactive = mapValues(others, ({ profiles = [] }) => `add ${either(profiles.map((one) => `--profile ${one}`))}`);
  const notes = [
    ...(files.length > [named].flat().length ? [`the project is ${files.join(" with ")}`] : []),
    ...new Set(active.errors.map((line) => `Docker Compose warns: ${withoutLogFields(line)}`)),
    ...Object.entries(inactive).map(([name, how]) => `${name} does not start, because of its profile; ${how}`),
  ];
  const roles = rolesOf(given, fileOfRoles, choice, inactive);
  const { model: copied, copies } = withPrivateCopies(withSingleContainers(withOwnImages(given)), folder);
  const { model: isolated, notes: replaced } = withOwnResources(copied, roles.allowed);
  assertSafe(isolated, file, roles.allowed);
  const model = await withVolumesOfImages({ model: isolated, roles }, volumesOfImage);
  notes.push(...replaced, ...Object.values(copies).map(describeCopy));
  const call: Project["call"] = (args, derived, watch) =>
    program.call({
      ...watch,
      args: ["--project-directory", folder, ...args],
      model: derived,
      environment: variables,
      timeoutMs: downloadMs,
    });
  let built: Promise<void> | null = null;
  const content = JSON.stringify(without(given, "name", "networks", "volumes", "secrets", "configs"));
  return {
    file,
    files,
    notes,
    copies,
    version: program.version,
    call,
    model,
    roles,
    rolesAfter: (seen) => rolesOf(given, fileOfRoles, { ...choice, seen }, inactive),
    hash: hashOf(content.replaceAll(folder, ".")),
    stopTimeoutMs: killMs + Math.max(...roles.nodes.map((node) => graceMsOf(model.services[node] ?? {}))),
    unused: async (names) => {
      const absent = absentFrom(texts.join("\n"), names);
      if (absent.length === 0) return absent;
      // The file may include others.
      return absentFrom((await config(choice.profiles ?? [], "--no-interpolate")).output, absent);
    },
    build: (watch) => {
      built ??= buildImages(call, model, watch);
      built.catch(() => (built = null));
      return built;
    },
  };
}

/** `$NAME`, `${NAME}`, or a name without a value, which `environment` passes on. */
const absentFrom = (text: string, names: readonly string[]): readonly string[] =>
  names.filter(
    (name) =>
      !/^\w+$/.test(name) ||
      !new RegExp(`\\$\\{?${name}\\b|[\\s[,{]${name}(?::| null|: null)? *(?:[,\\]}]|$)`, "m").test(text),
  );

const hashOf = (text: string): string => createHash("sha256").update(text).digest("hex");

/** Adds a service of an inactive profile, with all that it depends on. */
function withService(active: Model, whole: Model, name: string): Model {
  const wanted = new Set([...Object.keys(active.services), name]);
  for (const one of wanted) for (const other of Object.keys(whole.services[one]?.depends_on ?? {})) wanted.add(other);
  return { ...whole, services: Object.fromEntries(Object.entries(whole.services).filter(([one]) => wanted.has(one))) };
}

/** A build must not move a tag or fill a cache of the user's. Equal builds share one image, which later runs reuse. */
function withOwnImages(model: Model): Model {
  const imageOf = ({ build }: Service): string => `${repository}/compose:${hashOf(JSON.stringify(build)).slice(0, 16)}`;
  const builders = Object.values(model.services).filter(({ build }) => build !== undefined);
  const services = mapValues(model.services, (service): Service => {
    const builder = service.build === undefined ? builders.find(({ image }) => image === service.image) : service;
    if (builder?.build === undefined) return service;
    const labels = { ...builder.build.labels, ...cachedImageLabels() };
    const build = { ...without(builder.build, "tags", "cache_to", "x-bake"), labels };
    return { ...service, image: imageOf(builder), build, pull_policy: "never" };
  });
  return { ...model, services };
}

/** Empty if the image is not on this machine. */
async function volumesOfImage(image: string): Promise<string[]> {
  const found = await ask(`inspect ${image}`, () => connectEngine().getImage(image).inspect()).catch(() => null);
  return Object.keys(found?.Config.Volumes ?? {});
}

async function buildImages(call: Project["call"], model: Model, watch?: Watch): Promise<void> {
  const all = Object.entries(model.services).filter(([, { build }]) => build !== undefined);
  const distinct = new Map(all.map(([name, { image }]) => [image, name]));
  if (distinct.size === 0) return;
  const args = ["build", ...distinct.values()];
  const { isOk, output, errors } = await call(args, model, watch);
  if (!isOk)
    throw new ClusterError(
      `Docker Compose could not build ${[...distinct.values()].join(", ")}`,
      "`docker compose build` shows the whole output",
      [...linesOf(output), ...errors].slice(-printedLines),
    );
}
