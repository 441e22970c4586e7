// Finds the hosts that the manifests name to an operator outside the run (../operator-calls.ts).
import type { OperatorCall } from "../operator-calls.js";
import { namedTextsIn, textAt } from "./fields.js";
import type { Host } from "./hosts.js";
import { definitionKind, isCustom, isOfKind, titleOf } from "./kinds.js";
import type { ManifestObject, OperatorName } from "./types.js";

/** `outside` has the hosts outside the run that the objects mention. */
export function operatorCallsOf(
  objects: readonly ManifestObject[],
  outside: readonly Host[],
  operator: OperatorName | null,
): readonly OperatorCall[] {
  // An operator among the manifests runs behind the firewall. If the manifests define kinds, it serves only those.
  const definitions = objects.filter((object) => isOfKind(object, definitionKind));
  const defined = definitions.map((definition) => textAt(definition, "spec.names.kind"));
  const isServedInside = ({ kind }: ManifestObject): boolean =>
    operator?.namespace === null && (defined.length === 0 || defined.includes(kind));

  const calls = objects
    .filter((object) => isCustom(object) && !isServedInside(object))
    .flatMap((resource) => {
      // An operator also reads the ConfigMaps and Secrets to which its resource refers.
      const texts = new Set(namedTextsIn(resource["spec"]).map(({ text }) => text));
      const isRead = ({ object }: Host): boolean =>
        object === resource || (isOfKind(object, "ConfigMap", "Secret") && texts.has(object.metadata.name));
      return outside.filter(isRead).map((host) => ({ resource: titleOf(resource), host: describe(host) }));
    });
  return [...new Map(calls.map((call) => [JSON.stringify(call), call])).values()];
}

/** A name that stands in a Secret is masked in all that Minos writes, so the Secret is named instead. */
function describe({ name, port, object }: Host): string {
  if (isOfKind(object, "Secret")) return `a host in ${titleOf(object)}`;
  return port === null ? name : `${name}:${port}`;
}
