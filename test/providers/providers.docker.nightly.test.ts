// Correct senders on the providers' own libraries (app/senders.py) meet each fault of the outside service. SNS and SES have
// moto as their mock, and SMTP has aiosmtpd. Minos plays Stripe and Slack, with the answers that client.py states.
import { execFile } from "node:child_process";
import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, expect, test } from "vitest";
import { describeWithCompose } from "../../docker/compose/testing/tiny-project.js";
import { longOutageMs } from "../../history/index.js";
import { lenientPlan, minos } from "../testing/minos.js";
import { callsOfLatestRun, faultOfService } from "./calls.js";
import { serviceTroubles } from "../../extensions/applications/effects/events.js";

const execute = promisify(execFile);
// The senders load only a small part of these large packages, so compiling all of them would be wasted.
const pipInstall =
  "install --no-compile --python-version 3.15 --only-binary :all: --target app/packages -r requirements.txt";
const allFaults = [...serviceTroubles.map((how) => faultOfService(how, 2_500)), faultOfService("refuse", longOutageMs)];

await describeWithCompose("the libraries of providers", () => {
  let folder = "";

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "minos-providers-"));
    cpSync("test/providers", folder, { recursive: true });
    await execute("python3", ["-m", "pip", ...pipInstall.split(" ")], { cwd: folder });
    await execute("bash", ["examples/compose/build-images.sh"]);
  }, 600_000);
  afterAll(() => rmSync(folder, { recursive: true, force: true }));

  async function runSenders(senders: string, promise: string, faults: readonly object[]) {
    const plan = lenientPlan({ faults, time_limit_ms: 30_000, rate_per_s: 5, concurrency: 2, keys: 1 });
    const args = ["run", "--compose", "compose.yaml", "--client", `python3 client.py ${promise}`, ...plan];

    const environment = { IMAGE_PREFIX: "minos.local/stand-in/" };
    const { code, out, err } = await minos([...args, "--set", `SENDERS=${senders}`], { cwd: folder, environment });
    return { code, said: out + err };
  }

  test.each([
    ["stripe+sns", "exactly-once", ["stripe.example", "moto"]],
    ["smtp+ses+slack", "at-least-once", ["mail", "moto", "slack.example"]],
  ])("%s keep %s under all faults", async (senders, promise, services) => {
    const { code, said } = await runSenders(senders, promise, allFaults);

    expect(code, said).toBe(0);
    const calls = callsOfLatestRun(folder).filter(({ ids }) => ids.length > 0);
    for (const service of services) {
      const met = new Set(calls.filter((call) => call.service === service).flatMap(({ trouble }) => trouble ?? []));
      const possible = serviceTroubles.filter((trouble) => service !== "mail" || trouble !== "fail-after");
      expect(met, service).toEqual(new Set(possible));
    }
  });

  test("SES has no idempotency keys, so an error after the work causes a duplicate", async () => {
    const { code, said } = await runSenders("ses", "exactly-once", [faultOfService("fail-after", 1_000)]);

    expect(code, said).toBe(1);
    expect(said).toContain("duplicate effect");
  });
});
