// Runs the mailer (server.mjs) under faults of the outside service.
import { resolve } from "node:path";
import { documentOf, lenientPlan, lenientRequirements, minos, temporaryFolder } from "../testing/minos.js";

/** Gives the mailer one fault for each of the `troubles`, and returns the exit code with the document of `--json`. */
export async function runMailer(retry: string, troubles: readonly string[], on = "local") {
  const faults = troubles.map((how) => {
    return { kind: "outside-service", how, target: { by: "all" }, at_ms: 0, for_ms: 200, glitch: true, paced: true };
  });
  const plan = lenientPlan({ faults, requirements: { ...lenientRequirements, confirmed_faults: faults.length } });
  const system = ["--system", resolve("test/mailer/system.mjs"), "--set", `retry=${retry}`, "--on", on];
  const size = ["--time-limit", "1s", "--keys", "1", "--operation-timeout", "10s"];

  const cwd = temporaryFolder();
  const ended = await minos(["run", ...system, ...size, ...plan, "--json"], { cwd });
  return { code: ended.code, document: documentOf(ended), cwd };
}
