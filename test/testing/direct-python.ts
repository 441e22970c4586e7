// Lets the real tests start Python directly. A version manager's `python3` is a shell script that costs more than a small
// client does, and each run starts many clients.
import { spawnSync } from "node:child_process";
import { delimiter, dirname } from "node:path";

export default function setup(): void {
  const { status, stdout } = spawnSync("python3", ["-c", "import sys; print(sys.executable)"], { encoding: "utf8" });
  if (status !== 0) return;

  const folder = dirname(stdout.trim());
  const searched = (process.env["PATH"] ?? "").split(delimiter);
  if (!searched.includes(folder)) process.env["PATH"] = [folder, ...searched].join(delimiter);
}
