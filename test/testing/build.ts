// Builds the present sources once, before the tests that run the built command or the built viewer.
import { execFileSync } from "node:child_process";

export default function setup(): void {
  if (process.env["MINOS_BUILT"] === "1") return;
  execFileSync("npm", ["run", "--silent", "build"], { stdio: ["ignore", "ignore", "inherit"] });
  process.env["MINOS_BUILT"] = "1";
}
