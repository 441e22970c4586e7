// Reads the consents of a run. Most are plain names. The consent `host:NAME[:PORT]` lets the pods reach one further host.
import {
  allowedBy,
  allowedHostsOf,
  hostConsentForm,
  isHostConsent,
  type RoleChoice,
} from "../../../docker/compose/index.js";
import type { Extension } from "./extension.js";
import { consents, type Consent, type Installation } from "./types.js";

const isForUnknown = (value: string): value is Consent => /^(?:kind|annotation):[\w./-]+$/.test(value);

/** Returns all that `x-minos.allow` and `--allow` name. Throws UsageError for a value that is no consent. */
export function consentsOf(
  extension: Extension,
  choice: RoleChoice,
  file: string,
): Pick<Installation, "allowed" | "allowedHosts"> {
  const plainNames = (values: readonly string[] = []) =>
    values.filter((value) => !isHostConsent(value) && !isForUnknown(value));

  const stated = { ...extension, allow: plainNames(extension.allow) };
  // These forms are listed only so that the error for an unknown value shows them.
  const forms = [hostConsentForm, "kind:KIND", "annotation:NAME"];
  const names = allowedBy(stated, { allow: plainNames(choice.allow) }, [...consents, ...forms], file);
  const forUnknown = [...(extension.allow ?? []), ...(choice.allow ?? [])].filter(isForUnknown);
  return {
    allowed: [...names.flatMap((name) => consents.filter((consent) => consent === name)), ...forUnknown],
    allowedHosts: allowedHostsOf(extension, choice, file),
  };
}
