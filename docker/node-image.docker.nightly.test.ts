import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { nodeName, partOf, type Program, type System } from "../cluster/index.js";
import { tinySystem } from "../test/tiny-system/description.js";
import { connectEngine } from "./engine.js";
import { bootTiny, containerOf } from "./testing/boot.js";
import { evaluate } from "./testing/evaluate.js";
import { describeWithDocker } from "./testing/require-docker.js";

const tinyFolder = fileURLToPath(new URL("../test/tiny-system", import.meta.url));

function tinyAs(program: Program): System {
  const tiny = tinySystem();
  return { ...tiny, launch: (context) => ({ ...tiny.launch(context), program }) };
}

/** Like Redis, it is a link to a program that looks at its own name. It rewrites its settings. */
function makeStarter(): string {
  const folder = mkdtempSync(join(tmpdir(), "minos-starter-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const script = `#!/bin/sh -e
    test "$(basename "$0")" = serve
    echo changed >> /data/tiny.conf
    exec node "${tinyFolder}/server.js" "$@"`;
  writeFileSync(join(folder, "all-in-one"), script, { mode: 0o755 });
  symlinkSync("all-in-one", join(folder, "serve"));
  return join(folder, "serve");
}

await describeWithDocker("the image of a node", () => {
  test("is made of this machine's files until the official one exists, whose user can write /data", async () => {
    const path = makeStarter();
    const repo = "127.0.0.1:1/official";
    const tag = randomUUID();
    const reference = `${repo}:${tag}`;
    const otherwise = { kind: "executable", path, needs: ["basename", tinyFolder] } as const;
    const system = tinyAs({ kind: "image", reference, command: [path], otherwise });
    const made: string[] = [];
    onTestFinished(async () => {
      for (const image of made.toReversed()) await connectEngine().getImage(image).remove();
    });

    const own = await bootTiny({ system });
    made.push(own.report.details["node_image"] ?? "");
    expect(own.report.details["nodes_run_in"]).toContain(`${path}, because the image ${reference} is not on this`);
    // Official images have a user, a volume, and an entry point that needs capabilities.
    const changes = 'USER 999:999\nVOLUME /data\nENTRYPOINT ["/nowhere"]';
    const { container } = await containerOf(own.runId, "n1");
    await evaluate(own.runId, "n1", 'for (const name of fs.readdirSync("/data")) fs.rmSync(`/data/${name}`)');
    await container.commit({ repo, tag, changes });
    made.push(reference);
    await own.end();

    const official = await bootTiny({ system });
    expect(official.report.details["nodes_run_in"]).toBe(`the image ${reference}`);
    expect(await evaluate(official.runId, "n1", "console.log(process.getuid())")).toBe("999");

    // An official image may lack Node.js, so its links are tried from outside.
    const link = { from: nodeName("n1"), to: nodeName("n2") };
    expect(official.report.details["link_attempts"]).toContain("Toxiproxy's network namespace");
    expect(await partOf(official.cluster, "links").attempt(link)).toBe("accepted");
  });
});
