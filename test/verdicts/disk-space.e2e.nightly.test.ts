// A hunt and a shrink stay within their limit of disk space, although the node reserves 32 MB and logs 1 MB a second.
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { bytesOnDisk } from "../../campaign/disk-limit.js";
import { documentOf } from "../testing/minos.js";
import { onLocalNode, projectOf } from "./project.js";

test("of the failed repeats of a shrink, only one keeps the node's data, and its zeros take no space", async () => {
  const project = projectOf("local");
  expect((await project.minos(onLocalNode("run", "large_files", "--plan kill.yaml"))).code).toBe(1);

  await project.minos(["shrink", "results/latest", "--allow-code", "--budget", "4m"]);

  const folder = join(project.folder, "results/latest/shrink");
  const files = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((path) => !path.includes("latest"));
  expect(files.filter((path) => path.endsWith("verdict.json")).length).toBeGreaterThan(1);
  expect(files.filter((path) => /segment$|packed.tar.gz$/.test(path))).toHaveLength(1);
  expect(bytesOnDisk(folder)).toBeLessThan(16e6);
});

test("a hunt gives up the logs of its valid runs to stay within its limit, and still counts those runs", async () => {
  const project = projectOf("local");
  const options = "--runs 2 --parallel 1 --speed 1 --time-limit 10s --nemesis connections --json";

  const hunt = await project.minos(onLocalNode("hunt", "large_files", options), {
    VARIANT: "fixed",
    MINOS_DISK_LIMIT_MB: "10",
  });

  expect(documentOf(hunt), hunt.err).toMatchObject({ counts: { valid: 2 } });
  expect(bytesOnDisk(join(project.folder, "results"))).toBeLessThan(10e6);
});
