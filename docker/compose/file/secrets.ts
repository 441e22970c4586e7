// Finds the secrets of a compose project, whether they come from the environment, `.env`, an `env_file` or the compose
// file itself. Services and clients quote such values in logs and errors, and Minos masks them in all that it writes.
import { dirname } from "node:path";
import { hideCredentials, hideSetting, readText } from "../../../cluster/index.js";
import { isSecretName } from "../../../history/index.js";
import { variablesIn } from "./files.js";
import type { Model } from "./model.js";

/** Registers the project's secrets for masking. Skips the values of `--set` (`settings`), which the caller handles. */
export function hideVariables(files: readonly string[], { services }: Model, settings: Record<string, string>): void {
  const text = files.map((file) => readText(file)).join("\n");
  // The variables of the shell and of `.env`, and then the names and values of those that the files refer to.
  const outsideValues = variablesIn(dirname(files[0] ?? ""));
  const interpolated = [...text.matchAll(/\$\{?(\w+)/g)].map(([, name = ""]) => [name, outsideValues[name]] as const);
  const passedToServices = Object.values(services).flatMap(({ environment = {} }) => Object.entries(environment));
  // A password such as `postgres` is no secret, and masking it would also hide the name of a service, an image or a
  // file. So a value that occurs in these names is not masked.
  const publicNames = [...files, ...Object.entries(services).flatMap(([name, { image }]) => [name, image])].join(" ");

  for (const [name, value] of [...interpolated, ...passedToServices]) {
    if (typeof value !== "string" || publicNames.includes(value)) continue;
    if (name in settings || Object.values(settings).includes(value)) continue;

    // The value comes from the environment or from `.env`, and the compose files do not show it.
    const isFromOutside = outsideValues[name] === value && !text.includes(value);
    // The password of a URL such as `postgres://user:password@db`.
    const urlPassword = /:([^:@]*)@/.exec(value)?.[1];
    const hasPublicPassword = urlPassword !== undefined && publicNames.includes(urlPassword);
    // Mask the whole value if it is probably a secret. Of any other value, mask only the credentials inside it.
    if (isSecretName(name) || isFromOutside) hideSetting(name, value, false);
    else if (!hasPublicPassword) hideCredentials(value);
  }
}
