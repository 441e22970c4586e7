// The outside service, as a node in a container reaches it.
import { expect, test } from "vitest";
import { describeWithDocker } from "../../docker/testing/require-docker.js";
import { runMailer } from "./mailer.js";
import { serviceTroubles } from "../../extensions/applications/effects/events.js";

await describeWithDocker("the outside service", () => {
  test("a node on an internal network reaches it, and is valid under each of its faults", async () => {
    const { code, document } = await runMailer("same-key", serviceTroubles, "docker");

    expect(code, JSON.stringify(document)).toBe(0);
  });
});
