// The options of `--compose` reach the real Docker Compose. No container starts.
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { describeWithCompose } from "./testing/tiny-project.js";
import { temporaryFolder } from "../../test/testing/minos.js";
import { composeSource } from "./source.js";

await describeWithCompose("the source of a compose file", () => {
  test.each(["profile", "targets", "serve", "exclude", "allow"])("passes on each name of --%s", async (option) => {
    const file = join(temporaryFolder(), "compose.yml");
    writeFileSync(file, "services: { a: { image: db }, b: { image: db }, c: { image: db, profiles: [b] } }");
    const known = option === "allow" ? "external-volumes" : "b";
    await expect(composeSource({ compose: file, [option]: `${known},misspelt` })?.inputs?.()).rejects.toThrow(
      '"misspelt"',
    );
  });
});
