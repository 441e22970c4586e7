// Reads files as people write them, through the real Docker Compose. It starts no service.
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { temporaryFolder } from "../../../test/testing/minos.js";
import { connectEngine } from "../../index.js";
import { describeWithCompose } from "../testing/tiny-project.js";
import { readProject } from "./project.js";

/** Writes the files, and returns the path of the first. */
function write(files: Readonly<Record<string, string>>): string {
  const folder = temporaryFolder();
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return join(folder, Object.keys(files)[0] ?? "");
}

await describeWithCompose("the project of a compose file", () => {
  test("an override file adds its nodes, and Minos' own file comes last", async () => {
    const project = await readProject(
      write({
        "compose.yml": "services: { a: { image: db } }\nx-minos: { serve: [a], lease: 9s }",
        "compose.override.yml": "services: { a: { environment: { SYNC: off } }, b: { image: db }, c: { image: db } }",
        "compose.minos.yml": "services: { c: { image: other } }\nx-minos: { serve: !override [b] }",
      }),
    );
    expect(project.roles).toMatchObject({ nodes: ["a", "b", "c"], servers: ["b"], leaseMs: 9_000 });
    expect(project.model.services).toMatchObject({ a: { environment: { SYNC: "off" } }, c: { image: "other" } });
    expect(project.notes).toEqual([expect.stringMatching(/compose\.yml with .*override\.yml with .*minos\.yml$/)]);
  });

  test("a build after a change of the project takes the place of the image before", async () => {
    const file = write({ "compose.yml": "services: { a: { build: . } }", Dockerfile: "FROM scratch\nCOPY . /app" });
    const build = async (text: string) => {
      writeFileSync(join(dirname(file), "hunt.log"), `${file} ${text}`);
      const project = await readProject(file);
      await project.build();
      const image = connectEngine().getImage(project.model.services["a"]?.image ?? "");
      return connectEngine().getImage((await image.inspect()).Id);
    };

    const first = await build("first");
    const second = await build("second");
    onTestFinished(() => second.remove());

    await expect(first.inspect()).rejects.toMatchObject({ statusCode: 404 });
  });

  test("Compose's warning about an unset variable is passed on, once", async () => {
    const file = write({ "compose.yml": 'services: { a: { image: db, command: ["$NOT_SET", "$NOT_SET"] } }' });
    expect((await readProject(file)).notes).toEqual([
      'Docker Compose warns: The "NOT_SET" variable is not set. Defaulting to a blank string.',
    ]);
  });

  test("a service of an inactive profile is named with that profile, and starts with it", async () => {
    const file = write({ "compose.yml": "services: { a: { image: db, profiles: [many] }, one: { image: db } }" });
    expect((await readProject(file)).notes).toEqual([expect.stringMatching(/^a does not start.*--profile many$/)]);
    await expect(readProject(file, { targets: ["a"] })).rejects.toMatchObject({ hint: "add --profile many" });
    expect((await readProject(file, { profiles: ["many"] })).roles.nodes).toEqual(["a", "one"]);
    await expect(readProject(file, { profiles: ["mayn"] })).rejects.toThrow('unknown profile "mayn"; use many');
  });

  test("include, extends, .env and replicas mean what they mean to Compose", async () => {
    const { model, roles } = await readProject(
      write({
        "compose.yml":
          "include: [part/ui.yml]\nservices: { db: { extends: { file: base.yml, service: db }, scale: 2 } }",
        "base.yml": 'services: { db: { image: "db:${TAG}" } }',
        "part/ui.yml": "services: { ui: { image: ui, profiles: [web] } }",
        ".env": "TAG=7\nCOMPOSE_PROFILES=web",
      }),
    );
    expect(Object.keys(model.services)).toEqual(["db-1", "db-2", "ui"]);
    expect(roles.nodes).toEqual(["db-1", "db-2"]);
    expect(model.services["db-2"]?.image).toBe("db:7");
  });
});
