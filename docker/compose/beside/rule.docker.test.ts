// Shows when a compose test leaves a Linux machine whose engine is its own. test/only-docker.docker.nightly.test.ts has
// a distant engine.
import { afterEach, expect, test, vi } from "vitest";
import { describeWithCompose } from "../testing/tiny-project.js";
import { needsOf } from "./needs.js";
import { whyInImage } from "./rule.js";

const unmet = { programs: ["no-such-program"] };

await describeWithCompose("the place of a compose test", () => {
  afterEach(() => void vi.unstubAllEnvs());

  test("a machine that has everything runs the test itself", async () => {
    expect(await whyInImage(await needsOf([]))).toBeNull();
  });

  test("a missing program sends the test to the image", async () => {
    expect(await whyInImage(unmet)).toContain("no-such-program");
  });

  test("the user can forbid the image", async () => {
    vi.stubEnv("MINOS_IN_IMAGE", "never");

    expect(await whyInImage(unmet)).toBeNull();
  });

  test("without an engine, the command stays here to say so", async () => {
    vi.stubEnv("DOCKER_HOST", "unix:///nowhere/docker.sock");

    expect(await whyInImage(unmet)).toBeNull();
  });
});
