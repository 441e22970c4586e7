// When a campaign or a hunt began.
import { basename } from "node:path";
import { DamagedFile, orDamage, timeOfStamp } from "../../run/index.js";
import { BatchFolder } from "../record/folder.js";

/** As Unix time: by the folder's name, or by its header. Null: unknown. */
export function beganMsOf(directory: string): number | null {
  const byName = timeOfStamp(basename(directory));
  if (byName !== null) return byName;
  const folder = orDamage(() => BatchFolder.at(directory));
  return folder instanceof DamagedFile ? null : Date.parse(folder.header.began);
}
