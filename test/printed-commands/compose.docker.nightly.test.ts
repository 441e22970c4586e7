import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "vitest";
import { describeWithCompose, nodeImage } from "../../docker/compose/testing/tiny-project.js";
import { followEverything } from "./reader.js";
import { registerProject } from "./register-project.js";

await describeWithCompose("the printed commands with a compose file", () => {
  test("each does what it says, up to a regression that is red until the fix", { timeout: 1_800_000 }, async () => {
    const project = registerProject({ compose: "compose.yaml", client: "node register/client.mjs" });
    const n1 = {
      image: await nodeImage(),
      init: true,
      command: ["node", "/app/server.mjs", "/data", "0.0.0.0", "7001"],
      expose: [7001],
      volumes: ["./register:/app:ro", "data:/data"],
    };
    const file = { services: { n1 }, volumes: { data: {} }, "x-minos": { election_timeout: "300ms" } };
    writeFileSync(join(project.cwd, "compose.yaml"), JSON.stringify(file));

    await followEverything(project);
  });
});
