// What `minos jobs` says about a system that a compose file describes.
import { expect, test } from "vitest";
import { project } from "./testing/project.js";
import "../../docker/compose/extension.js";

test("a compose file is refused, because the workers have no Docker engine", async () => {
  expect(await project().jobs(..."swarm night.yaml --image own -- --compose c.yml --client c".split(" "))).toEqual({
    code: 254,
    out: "",
    err: expect.stringContaining("a compose file needs Docker") as string,
  });
});
