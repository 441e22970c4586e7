// A path of the wrong kind is refused with 254, and what is there stays unchanged.
import { execFileSync } from "node:child_process";
import { existsSync, lstatSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { folderWith } from "./testing/perform.js";
// Some cases are files of other tools, which this extension reads.
import "../extensions/formats/extension.js";

const history = `{:type :invoke, :f :read, :value nil, :process 0}\n{:type :ok, :f :read, :value nil, :process 0}\n`;

test.each(["report history.edn --svg", "report history.edn --png", "report history.edn --html", "ci --sarif"])(
  "minos %s replaces neither a pipe nor a link to a device",
  async (line) => {
    const { cwd, minos } = folderWith({ "history.edn": history });
    execFileSync("mkfifo", [join(cwd, "pipe")]);
    symlinkSync("/dev/null", join(cwd, "link"));
    for (const name of ["pipe", "link"]) {
      const ended = await minos(...line.split(" "), name);
      expect(ended).toMatchObject({ code: 254, err: expect.stringContaining(`${name} is not a regular file`) });
      expect(lstatSync(join(cwd, name)).isFile()).toBe(false);
    }
  },
);

test("a picture gets its folder, and replaces an older picture", async () => {
  const { cwd, minos } = folderWith({ "history.edn": history });
  const draw = () => minos("report", "history.edn", "--svg", "new/picture.svg");
  expect([await draw(), await draw()]).toMatchObject([{ code: 0 }, { code: 0 }]);
  expect(existsSync(join(cwd, "new/picture.svg"))).toBe(true);
});

test("minos clean --older refuses a file as its results folder", async () => {
  const ended = await folderWith({ file: "" }).minos("clean", "--older", "1d", "--results", "file");
  expect(ended).toMatchObject({ code: 254, err: expect.stringContaining("the results folder file is not a folder") });
});

test("a device is no module, because it may never end", async () => {
  const ended = await folderWith({}).minos("run", "--system", "/dev/null");
  expect(ended).toMatchObject({ code: 254, err: expect.stringContaining("is not a regular file") });
});

test("minos init refuses a file as its folder", async () => {
  const ended = await folderWith({ file: "" }).minos("init", "file");
  expect(ended).toMatchObject({ code: 254, err: expect.stringContaining("file is not a folder") });
});
