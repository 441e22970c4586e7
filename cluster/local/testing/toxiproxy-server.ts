// Whether a real Toxiproxy can be tested against on this machine. Without one its tests are skipped
// with a visible line, unless MINOS_REQUIRE_DOCKER=1 makes that a failure.
import { findProgram } from "../../index.js";

export function hasToxiproxyServer(): boolean {
  if (findProgram("toxiproxy-server") !== null) return true;
  if (process.env["MINOS_REQUIRE_DOCKER"] === "1")
    throw new Error("MINOS_REQUIRE_DOCKER=1, but there is no toxiproxy-server on PATH");
  process.stderr.write("SKIPPED: tests against the real Toxiproxy: there is no toxiproxy-server on PATH\n");
  return false;
}
