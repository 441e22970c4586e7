// Refuses manifests that reach beyond the namespace of the run, unless the user has consented. This guards against
// accidents, and is no sandbox. known-kinds.ts judges the kinds of objects, and this file judges what their pods may use.
import { UsageError } from "../../../common/index.js";
import { isConfinedCapability } from "../../../docker/compose/index.js";
import type { LocatedObject } from "./documents.js";
import { isFields, listAt, mapsIn, numberAt, textAt, textsIn, valueAt, type Fields } from "./fields.js";
import { definitionKind, isClusterWide, isOfKind, titleOf } from "./kinds.js";
import type { Consent, ManifestObject } from "./types.js";

const hostFlags = ["hostNetwork", "hostPID", "hostIPC", "hostProcess", "privileged"];
/** The types of volumes that begin and end with the run. Any other names storage that exists before it. */
const confinedVolumeTypes =
  "configMap secret projected downwardAPI emptyDir ephemeral image persistentVolumeClaim".split(" ");
/** Operators take these types also outside a list of volumes. */
const embeddedVolumeTypes = ["hostPath", "nfs"];
const maxListed = 8;

/** A consent that the manifests need, and the line that tells the user why. */
export interface Need {
  readonly consent: Consent;
  readonly line: string;
}

/** Whether the scheduler may evict other people's pods for a pod of this class. An unknown class may allow that. */
function mayPreempt(className: string, all: readonly ManifestObject[]): boolean {
  const known = all.find((object) => isOfKind(object, "PriorityClass") && object.metadata.name === className);
  return textAt(known, "preemptionPolicy") !== "Never" && (numberAt(known, "value") ?? 1) > 0;
}

function hostAccessIn(map: Fields, all: readonly ManifestObject[]): readonly string[] {
  const volumes = "containers" in map ? listAt(map, "volumes").filter(isFields) : [];
  const volumeTypes = volumes.flatMap((volume) => Object.keys(volume).filter((key) => isFields(volume[key])));

  const found = [
    ...hostFlags.filter((flag) => map[flag] === true),
    ...volumeTypes.filter((type) => type !== "csi" && !confinedVolumeTypes.includes(type)),
    ...embeddedVolumeTypes.filter((type) => isFields(map[type])),
    ...textsIn(valueAt(map, "capabilities.add")).filter((name) => !isConfinedCapability(name)),
  ];
  // isolate.ts closes the Services that it understands. An operator may have words of its own for their types.
  if (/^(?:loadbalancer|nodeport)$/i.test(textAt(map, "type"))) found.push("a port of the machines");
  if (numberAt(map, "hostPort")) found.push("hostPort");
  // The kubelet makes the calls of probes and hooks from its machine, where no firewall of a pod applies.
  const calledHosts = textsIn([valueAt(map, "httpGet.host"), valueAt(map, "tcpSocket.host")]);
  for (const host of calledHosts.filter((name) => !/^(?:|localhost|127\.0\.0\.1)$/.test(name)))
    found.push(`a call of its machine to ${host}`);
  if (textAt(map, "csi.driver") !== "") found.push("a volume of a CSI driver");

  const isClaim = listAt(map, "accessModes").length > 0 || valueAt(map, "resources.requests.storage") !== undefined;
  if (isClaim && textsIn([map["volumeName"], map["selector"]]).some(Boolean)) found.push("an existing volume");
  // A claim without a class is bound to any volume without one that an administrator has made.
  if (isClaim && map["storageClassName"] === "") found.push("an existing volume");

  const priority = textAt(map, "priorityClassName");
  if (priority !== "" && mayPreempt(priority, all)) found.push(`the priority ${priority}, which may evict other pods`);
  return found;
}

/** Custom resources embed parts of pods anywhere, so the search goes by the names of fields, and not by their paths. */
function hostAccessOf(object: ManifestObject, all: readonly ManifestObject[]): readonly string[] {
  if (isOfKind(object, definitionKind)) return [];
  if (isOfKind(object, "PersistentVolume")) return ["existing storage"];
  return [...new Set(mapsIn(object["spec"]).flatMap((map) => hostAccessIn(map, all)))];
}

/** Throws one UsageError that names every missing consent, among them those in `further`. */
export function assertConsented(
  objects: readonly LocatedObject[],
  allowed: readonly Consent[],
  further: readonly Need[],
): void {
  const all = objects.map(({ object }) => object);
  const needs = new Map<Consent, string[]>();
  const need = (consent: Consent, line: string): void => {
    if (!allowed.includes(consent)) needs.set(consent, [...(needs.get(consent) ?? []), line]);
  };

  for (const { object, place } of objects) {
    if (isClusterWide(object, all))
      need("cluster-objects", `${place}: ${titleOf(object)} belongs to the whole cluster`);
    const accesses = hostAccessOf(object, all);
    if (accesses.length > 0) need("host-access", `${place}: ${titleOf(object)} uses ${accesses.join(", ")}`);
    if (accesses.includes("hostNetwork") || accesses.includes("hostPID"))
      need("open-network", `${place}: the pods of ${titleOf(object)} can get no firewall`);
  }
  for (const { consent, line } of further) need(consent, line);
  if (needs.size === 0) return;

  const lines = [...needs.values()].flatMap((list) =>
    list.length > maxListed ? [...list.slice(0, maxListed), `and ${list.length - maxListed} more`] : list,
  );
  throw new UsageError(
    ["the manifests reach beyond the namespace of the run:", ...lines].join("\n  "),
    `if this cluster may be used in that way, add --allow ${[...needs.keys()].join(",")}`,
  );
}
