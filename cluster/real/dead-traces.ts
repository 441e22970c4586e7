// Removes the kernel's traces of disks that are gone, for `minos clean`.
//
// A disk holder traces its disk in an instance of the kernel's tracer (cluster/scripts/kernel-trace.pl), and removes
// that instance when it ends. After SIGKILL, as when its container is removed by force, the instance stays until the
// machine boots again. It then holds memory, and traces whoever gets that loop device next.
import { spawnSync } from "node:child_process";
import { scriptText } from "../../common/index.js";
import type { CleanReport } from "./ownership.js";

/** Only root may look into tracefs. A root that may not mount, as in a container, finds nothing either. */
export function removeDeadTraces(): CleanReport {
  if (process.platform !== "linux" || process.getuid?.() !== 0) return { removed: [], kept: [], failed: [] };

  const script = scriptText("cluster/scripts/remove-dead-traces.sh");
  const command = ["--mount", "sh", "-c", script, "sh", "/sys/kernel/tracing", "/sys/dev/block"];
  const { error, stdout } = spawnSync("unshare", command, { encoding: "utf8" });
  // A machine without `unshare` has never had a local disk holder.
  const names = error === undefined ? stdout.split("\n").filter((name) => name !== "") : [];
  return { removed: names.map((name) => `the kernel's trace ${name}`), kept: [], failed: [] };
}
