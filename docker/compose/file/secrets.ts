// Finds the secrets of a compose project, whether they come from the environment, `.env`, an `env_file`, a file of
// `secrets:` or the compose file itself. Services and clients quote such values in logs and errors, so Minos masks
// them.
import { basename, dirname } from "node:path";
import { hideCredentials, hideSetting, readText } from "../../../cluster/index.js";
import {
  hide,
  isSecretName,
  keepReadable,
  privatePartsOf,
  randomWordsIn,
  secretsInFile,
  withhold,
  withholdRandomWords,
  type Variable,
} from "../../../history/index.js";
import { variablesIn } from "./files.js";
import { firstPortOf, serviceUrlPlaceholder, unescapeDollars, type Model, type Service } from "./model.js";

/** The names, addresses and paths by which the containers of a service are known. */
function namesOf(name: string, service: Service): readonly string[] {
  const { image = "", build, networks = {}, volumes = [], expose = [], ports = [] } = service;
  const addresses = Object.values(networks).flatMap((network) => [network?.aliases ?? [], network?.["ipv4_address"]]);
  const portNumbers = [firstPortOf(service), ...expose, ...ports.map(({ target }) => target)];
  const paths = [image, ...volumes.map(({ target }) => target)];
  // A variable often holds the beginning of an image's name, such as `registry.example.com/team/`.
  const beginnings = [...image.matchAll(/[/:]/g)].map(({ index }) => image.slice(0, index + 1));

  const names = [name, service["hostname"], build?.["target"], ...addresses.flat(), ...portNumbers];
  const givenNames = names.filter((given) => typeof given === "string" || typeof given === "number").map(String);
  return [...givenNames, ...beginnings, ...paths, ...paths.flatMap((path) => path.split(/[/:@]/))];
}

/** The variables that the services get, from `environment`, from an `env_file` or as arguments of a build. */
export function variablesOfServices({ services }: Model): readonly Variable[] {
  const entries = Object.values(services).flatMap(({ environment, build }) =>
    Object.entries({ ...build?.args, ...environment }),
  );
  return entries.flatMap(([name, value]) => (typeof value === "string" ? { name, value: unescapeDollars(value) } : []));
}

/** The values that the section `secrets:` gives to the services. */
function declaredSecretsOf({ secrets = {} }: Model, outsideValues: ReturnType<typeof variablesIn>): Variable[] {
  return Object.values(secrets).flatMap(({ file, environment: name = "" }) => {
    if (file === undefined) return { name, value: outsideValues[name] ?? "", isSecret: true };
    const values = secretsInFile(readText(unescapeDollars(file)) ?? "");
    return values.map(({ text }) => ({ name: basename(file), value: text, isSecret: true }));
  });
}

/** Registers the project's secrets for masking. Skips the values of `--set` (`settings`), which the caller handles. */
export function hideVariables(files: readonly string[], model: Model, settings: Record<string, string>): void {
  // A password such as `postgres` is no secret, and masking it would also hide the name of a service, an image or a
  // file. So a value that is one of these names is not masked.
  const names = Object.entries(model.services).flatMap(([name, service]) => namesOf(name, service));
  const resources = Object.keys({ ...model.volumes, ...model.networks, ...model.secrets, ...model.configs });
  for (const name of [...names, ...resources]) keepReadable(name);
  const publicNames = [...files, ...Object.entries(model.services).flatMap(([name, { image }]) => [name, image])];
  // Compose files often mount `${PWD}/file`. That name looks like one of a password, but Minos must show its own paths.
  const isPublic = (value: string): boolean =>
    value === process.env["PWD"] || publicNames.some((name) => name?.includes(value));

  const text = files.map((file) => readText(file)).join("\n");
  // The variables of the shell and of `.env`, and then the names and values of those that the files refer to.
  const outsideValues = variablesIn(dirname(files[0] ?? ""));
  const referencedNames = [...text.matchAll(/\$\{?(\w+)/g)].map(([, name = ""]) => name);
  const interpolated = referencedNames.map((name) => ({ name, value: outsideValues[name] ?? "" }));
  const variables = [...interpolated, ...variablesOfServices(model)].filter(
    ({ name, value }) => !isPublic(value) && !(name in settings) && !Object.values(settings).includes(value),
  );

  for (const { name, value } of variables) {
    // The value comes from the environment or from `.env`, and the compose files do not show it.
    const isFromOutside = outsideValues[name] === value && !text.includes(value);
    // The password of a URL such as `postgres://user:password@db`.
    const urlPassword = /:([^:@]*)@/.exec(value)?.[1];
    // Mask the whole value if it is probably a secret. Of any other value, mask only the credentials inside it.
    if (isSecretName(name) || isFromOutside) hideSetting(name, value, false);
    else if (urlPassword === undefined || !isPublic(urlPassword)) hideCredentials(value);
  }

  // A user who keeps a value out of the compose files may have a reason, so each such value is withheld. The path behind
  // MINOS_SERVICE_URL stands in the file, and masking it would join the routes of two providers in a stored history.
  const keptApart = variables.filter(({ value }) => !text.includes(value.replace(serviceUrlPlaceholder, "")));
  for (const variable of [...keptApart, ...declaredSecretsOf(model, outsideValues)]) {
    withhold(variable);
    // A generated key means nothing else anywhere, so such a word is masked even in plans and commands.
    const keys = privatePartsOf(variable).flatMap((part) => randomWordsIn(part.text));
    for (const key of keys) if (!text.includes(key)) hide(key, `${variable.name}=`);
  }
  withholdRandomWords(text);
}

/** The paths of this machine that the services see as bind mounts, configs or secrets. */
export function mountedPathsOf({ services, configs = {}, secrets = {} }: Model): readonly string[] {
  const binds = Object.values(services).flatMap(({ volumes = [] }) => volumes.filter(({ type }) => type === "bind"));
  const files = [...Object.values(configs), ...Object.values(secrets)].flatMap(({ file }) => file ?? []);
  return [...binds.flatMap(({ source }) => source ?? []), ...files].map(unescapeDollars);
}
