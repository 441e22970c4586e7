// The models of etcd's objects in one run, as ../README.md describes them.
import type { Thresholds } from "../../../cluster/index.js";
import type { ObjectModel, ObjectView } from "../../../extensions/model-based/index.js";
import { damagesDisks, movesClocks } from "../../../nemesis/index.js";
import { objectsThreshold } from "../../common/objects.js";
import type { EtcdSettings } from "../index.js";
import { leaseModel } from "./lease-model.js";
import { folderModel } from "./model.js";

/** `speed` is at least the factor by which the members' clocks are faster than that of Minos. */
export function etcdModels(
  { thresholds, speed }: { readonly thresholds: Thresholds; readonly speed: number },
  { fsync }: Pick<EtcdSettings, "fsync">,
): readonly ObjectModel[] {
  const objects = thresholds[objectsThreshold] ?? 0;
  if (objects === 0) return [];

  const excuseOfDisks = ({ faultsOfRun }: ObjectView): string | null => {
    if (fsync === "off" && faultsOfRun.has("power-cut")) return "with --unsafe-no-fsync, a power cut may lose data";
    return [...faultsOfRun].some(damagesDisks) ? "etcd does not promise to notice a damaged file" : null;
  };
  const excuseOfClocks = ({ faultsOfRun }: ObjectView): string | null =>
    [...faultsOfRun].some(movesClocks) ? "a clock fault may end a lease at any time" : null;

  return [
    { ...folderModel, objects, excuse: (_problem, object) => excuseOfDisks(object) },
    {
      ...leaseModel(speed),
      // A holder whose request waits at a stalled member renews nothing meanwhile, so there are more holders than folders.
      objects: Math.min(2 * objects, maxHolders),
      excuse: (_problem, object) => excuseOfDisks(object) ?? excuseOfClocks(object),
    },
  ];
}

const maxHolders = 16;
