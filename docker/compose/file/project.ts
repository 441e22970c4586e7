// Reads a compose file, and finds every reason to refuse it before anything starts.
import { createHash } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { ClusterError, UsageError } from "../../../cluster/index.js";
import { cachedImageLabels, repository } from "../../index.js";
import { graceMsOf, mapValues, without, withSingleContainers, type Model, type Service } from "./model.js";
import { findCompose, linesOf, type ComposeCall, type Printed } from "./program.js";
import { extensionOf, rolesOf, type Roles, type ServiceChoice } from "./roles.js";
import { assertSafe } from "./safety.js";

type Watch = Pick<ComposeCall, "signal" | "tell">;

export interface Project {
  /** The path as the user wrote it. */
  readonly file: string;
  /** The version of Docker Compose. */
  readonly version: string;
  /** Each of its services has one container, and each image that it builds has a name of Minos. */
  readonly model: Model;
  readonly roles: Roles;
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

/** `variables` come before those of the environment. Throws UsageError, or ClusterError without Compose. */
export async function readProject(
  file: string,
  choice: ServiceChoice = {},
  variables: Readonly<Record<string, string>> = {},
): Promise<Project> {
  if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true)
    throw new UsageError(`--compose: there is no file ${file}`, "give the path of a file such as docker-compose.yml");
  const program = await findCompose();
  const read = async (...options: readonly string[]): Promise<Model> => {
    const args = ["--file", resolve(file), ...options, "config", "--format", "json"];
    const { isOk, output, errors } = await program.call({ args, environment: variables });
    if (!isOk) throw new UsageError(`Docker Compose refuses ${file}: ${errors.slice(-printedLines).join("; ")}`);
    const model = JSON.parse(output) as Partial<Model> & Pick<Model, "name">;
    return { ...model, services: model.services ?? {} };
  };
  let given = await read();
  const { client } = extensionOf(given, file);
  // A profile keeps the client's service from a plain `docker compose up`.
  if (client !== undefined && !(client in given.services))
    given = withService(given, await read("--profile", "*"), client);
  const roles = rolesOf(given, file, choice);
  assertSafe(given, file, roles.allowed);
  const model = withSingleContainers(withOwnImages(given));
  const call: Project["call"] = (args, derived, watch) =>
    program.call({
      ...watch,
      args: ["--project-directory", dirname(resolve(file)), ...args],
      model: derived,
      environment: variables,
      timeoutMs: downloadMs,
    });
  let built: Promise<void> | null = null;
  const content = JSON.stringify(without(given, "name", "networks", "volumes", "secrets", "configs"));
  return {
    file,
    version: program.version,
    call,
    model,
    roles,
    hash: hashOf(content.replaceAll(dirname(resolve(file)), ".")),
    stopTimeoutMs: killMs + Math.max(...roles.nodes.map((node) => graceMsOf(model.services[node] ?? {}))),
    unused: async (names) => {
      const absent = absentFrom(readFileSync(file, "utf8"), names);
      if (absent.length === 0) return absent;
      // The file may include others.
      const args = ["--file", resolve(file), "config", "--no-interpolate"];
      return absentFrom((await program.call({ args, environment: variables })).output, absent);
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
