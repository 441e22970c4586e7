// Which files show that a program claims to survive a kill.
import { expect, test } from "vitest";
import { EventQueue } from "../../simulation/cluster/index.js";
import { createRandom } from "../../../common/index.js";
import { guestProgramOf, startGuest } from "../guest/index.js";
import { twoDisks, writeProgram } from "../guest/testing/host.js";
import { StateProbe } from "./state-probe.js";

/**
 * The file with state of a program that runs `atStart` once, and `onRequest` for each later line. It answers with
 * `cache`.
 */
async function stateFileOf(atStart: string, onRequest: string): Promise<string | undefined> {
  const code = `const fs = require("fs"), read = (file) => fs.existsSync(file) ? fs.readFileSync(file, "utf8") : "";
    let cache;
    require("readline").createInterface({ input: process.stdin })
      .on("line", (line) => { if (line === "init") { ${atStart} } else { ${onRequest}; console.log(cache, Date.now()) } });`;
  const program = guestProgramOf([process.execPath, writeProgram(code)]);
  const [disk] = twoDisks();
  const clock = new EventQueue();
  const probe = new StateProbe(program, disk);
  const unheard = { onOutput: () => undefined, onError: expect.unreachable, onEnd: () => undefined };
  const guest = startGuest({ program, disk, clock, random: createRandom(1), ...unheard });
  for (const [at, line] of ["init\n", "1\n", "2\n", "3\n", "4\n"].entries())
    clock.at((at + 1) * 1e8, () => {
      probe.beforeInput(line);
      guest.input(line);
    });
  await new Promise<void>((resolve) =>
    setImmediate(() => {
      while (clock.step());
      resolve();
    }),
  );
  guest.kill();
  return probe.file;
}

const append = `fs.appendFileSync("a", line)`;

test.each([
  ["a log that is never read", "", append],
  ["a log that begins anew", `if (fs.existsSync("a")) fs.unlinkSync("a")`, append],
  ["a log that is truncated", `if (fs.existsSync("a")) fs.truncateSync("a")`, append],
  ["a log that is copied aside", `if (fs.existsSync("a")) fs.copyFileSync("a", "b")`, append],
  ["a log whose size is asked for", "", `${append}; fs.statSync("a")`],
  ["a log in a listed folder", `fs.readdirSync(".")`, append],
  ["a log that is open for reading too", `cache = fs.openSync("a", "a+")`, "fs.writeSync(cache, line)"],
  ["a log that grows by being written anew", "", `fs.writeFileSync("a", read("a") + line)`],
  ["a log that is read to be put aside", `fs.writeFileSync("b", read("a"))`, append],
  ["a scratch file that is read back", "", `fs.writeFileSync("a", line); cache = read("a")`],
  ["a count of the starts that is never sent", `fs.writeFileSync("a", String(Number(read("a")) + 1))`, ""],
  ["a note of the first start", `if (!read("a")) fs.writeFileSync("a", String(Math.random()))`, ""],
  ["a pid file that is read", `cache = read("a"); fs.writeFileSync("a", String(process.pid))`, ""],
  ["a lock", `if (read("a")) process.exit(1); fs.writeFileSync("a", String(process.pid), { flag: "wx" })`, ""],
  ["settings that are only read", "read(__filename)", append],
  ["default settings", `if (!read("a")) fs.writeFileSync("a", "{}"); read("a")`, ""],
])("%s is no state", async (_, atStart, onRequest) => {
  expect(await stateFileOf(atStart, onRequest)).toBeUndefined();
});

test.each([
  ["a log that is read at the start", `cache = read("a")`, append],
  ["a log that is read and then emptied", `cache = read("a"); fs.writeFileSync("a", "")`, append],
  ["a file that is read when a request needs it", "", `cache ??= read("a"); ${append}`],
  [
    "a file that is replaced",
    `fs.readFile("a", "utf8", (_, text) => (cache = text))`,
    `fs.writeFileSync("b", line); fs.renameSync("b", "a")`,
  ],
  ["a file in a listed folder", `cache = fs.readdirSync(".").map(read)`, append],
  [
    "a file that is read under another name",
    `if (fs.existsSync("b")) fs.renameSync("b", "a"); cache = read("a")`,
    `fs.appendFileSync("b", line)`,
  ],
  ["a count of the starts", `fs.writeFileSync("a", (cache = String(Number(read("a")) + 1)))`, ""],
])("%s is state", async (_, atStart, onRequest) => {
  expect(await stateFileOf(atStart, onRequest)).toBe("a");
});
