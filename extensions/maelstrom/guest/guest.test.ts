// What a guest does that Node.js does not: it repeats, loses power, and says what is not simulated.
import { existsSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { guestProgramOf } from "./index.js";
import { live, twoDisks, writeProgram, type Setting } from "./testing/host.js";

const run = (code: string, setting?: Setting) => live(writeProgram(`const fs = require("fs");${code}`), setting);

describe("time and chance", () => {
  test("the seed decides each random number", async () => {
    const file = writeProgram(`const c = require("crypto");
      for (const value of [Math.random(), crypto.randomUUID(), c.randomInt(1e9), c.randomBytes(8).join(),
        crypto.getRandomValues(new Uint32Array(2)).join(), require("fs").mkdtempSync("a")]) console.log(value);`);
    const linesOf = async (seed: number) => (await live(file, { seed })).output.trim().split("\n");
    const first = await linesOf(1);
    const again = await linesOf(1);
    const other = await linesOf(2);
    expect(again).toEqual(first);
    expect(new Set([...first, ...other]).size).toBe(12);
  });

  test("each clock is virtual", async () => {
    const { output } = await run(`const began = process.hrtime(), up = performance.now(); fs.writeFileSync("a", "");
      setTimeout(() => console.log(new Date().toJSON().slice(0, 21), Date.now() - fs.statSync("a").mtimeMs, performance.now() - up | 0,
        new Event("x").timeStamp - up | 0, process.uptime() | 0, process.hrtime(began)[0], require("os").uptime() | 0,
        new Intl.DateTimeFormat("en", { timeZone: "UTC" }).format()), 7000);`);
    expect(output).toBe("2030-01-01T00:00:07.0 7000 7000 7000 7 7 1007 1/1/2030\n");
  });

  test("two readings are a microsecond apart, and ten with a write between them", async () => {
    const { errors } = await run(`const times = [performance.now(), performance.now()];
      console.log(); times.push(performance.now());
      console.error(times[1] - times[0] > 0.00099, times[2] - times[1] > 0.01);`);
    expect(errors).toBe("true true\n");
  });

  test("a line on standard error changes no later reading of the clock", async () => {
    const code = "console.log(performance.now())";
    expect((await run(`console.error("hello"); ${code}`)).output).toBe((await run(code)).output);
  });

  test.each(["Date.now()", "performance.timeOrigin + performance.now()"])(
    "%s shows that a start takes 20 ms",
    async (now) => {
      expect(Number((await run(`console.log(${now} - Date.UTC(2030, 0, 1))`)).output)).toBeGreaterThanOrEqual(20);
    },
  );

  test("nodes that start or resume together read different times", async () => {
    const code = `const show = () => console.log(process.hrtime.bigint() / 1000n); show(); setTimeout(show, 50);
      console.log(performance.timeOrigin);`;
    const atMs: Setting["atMs"] = { 45: (guest) => guest.pause(), 200: (guest) => guest.resume() };
    const output = (await run(code, { seed: 1, atMs })).output + (await run(code, { seed: 2, atMs })).output;
    expect(new Set(output.trim().split("\n")).size).toBe(6);
  });

  test("a loop that waits for a time delays output and input", async () => {
    const { timesMs } = await run(
      `console.log(); while (performance.now() < 5); console.log(); process.stdin.on("data", console.log);`,
      { atMs: { 1: (guest) => guest.input("a") } },
    );
    expect(timesMs).toEqual([0, 5, 5]);
  });

  test("an endless chain of immediates lets time pass", async () => {
    const { end } = await run(`(function poll() { setImmediate(poll); })(); setTimeout(process.exit, 20, 4);`);
    expect(end).toEqual({ type: "exit", code: 4 });
  });

  test("a pause holds timers and input, and an interval does not catch up", async () => {
    const { output, timesMs } = await run(`setInterval(console.log, 10, "t"); process.stdin.pipe(process.stdout);`, {
      atMs: {
        5: (one) => one.pause(),
        20: (one) => one.input("i\n"),
        50: (one) => one.resume(),
        65: (one) => one.kill(),
      },
    });
    expect([output, timesMs]).toEqual(["t\ni\nt\n", [50, 50, 60]]);
  });
});

describe("incarnations", () => {
  test.each([
    ["globalThis.mark", "mark = 1"],
    ["[].mark", "Array.prototype.mark = 1"],
    ["JSON.parse.mark", "JSON.parse = { mark: 1 }"],
    ["setTimeout.mark", "setTimeout = { mark: 1 }"],
    ["console.mark", "console = { ...console, mark: 1 }"],
    ["fs.mark ?? console.mark ?? process.env.mark", "fs.mark = console.mark = process.env.mark = 1"],
  ])("the next incarnation does not see %s", async (mark, change) => {
    const code = `console.log(${mark}); ${change}; console.log(${mark});`;
    expect((await run(code)).output + (await run(code)).output).toBe("undefined\n1\n".repeat(2));
  });

  test("a signal ends a program that does not handle it", async () => {
    const { output, end } = await run(`process.stdin.resume(); process.once("SIGTERM", console.log);`, {
      atMs: { 1: (guest) => guest.signal("SIGTERM"), 2: (guest) => guest.signal("SIGTERM") },
    });
    expect([output, end]).toEqual(["SIGTERM\n", { type: "signal", signal: "SIGTERM" }]);
  });

  test("a crash shows the program's own frames", async () => {
    const file = writeProgram({ "main.mjs": `export function fail() { throw new Error("no"); }\nfail();` });
    expect((await live(file)).errors).toBe(`Error: no\n    at fail (${file}:1:32)\n    at ${file}:2:1\n`);
  });
});

describe("files", () => {
  const save = `fs.writeFileSync("a", "old", { flush: true });`;
  const syncFolder = `fs.fsyncSync(fs.openSync("."));`;
  const replace = (flush: boolean) => `fs.writeFileSync("b", "new", { flush: ${flush} }); fs.renameSync("b", "a");`;

  test.each([
    ["an append", `fs.appendFileSync("a", "!")`, { a: "old!" }, { a: "old" }],
    ["an append with O_SYNC", `fs.appendFileSync("a", "!", { flag: "as" })`, { a: "old!" }, { a: "old!" }],
    ["an overwrite", `fs.writeFileSync("a", "x")`, { a: "x" }, { a: "old" }],
    ["a removal", `fs.unlinkSync("a")`, {}, { a: "old" }],
    ["a rename", replace(true), { a: "new" }, { a: "old", b: "new" }],
    ["a synced rename", replace(true) + syncFolder, { a: "new" }, { a: "new" }],
    ["a synced rename of unsynced data", replace(false) + syncFolder, { a: "new" }, { a: "" }],
    ["an exit", `try { process.exit(); } finally { fs.unlinkSync("a"); }`, { a: "old" }, { a: "old" }],
  ])("after %s, a kill keeps all and a power cut what is synced", async (_, code, killed, cut) => {
    const [disk] = twoDisks();
    const texts = () => Object.fromEntries([...disk.files()].map(([path, bytes]) => [path, String(bytes)]));
    await run(save + code, { disk });
    expect(texts()).toEqual(killed);
    disk.powerCut();
    expect(texts()).toEqual(cut);
  });

  test("real files can be read, and none is written", async () => {
    const file = writeProgram(`const fs = require("fs"), copy = __filename + ".copy";
      fs.copyFileSync(__filename, copy); console.log(fs.readFileSync(copy, "utf8").slice(0, 5));`);
    expect([(await live(file)).output, existsSync(`${file}.copy`)]).toEqual(["const\n", false]);
  });

  test.each([
    [`fs.writeFileSync("a", "new")`, ["a=old", "a=", "a=new"]],
    [`fs.appendFileSync("b", "new")`, ["a=old", "a=old b=", "a=old b=new"]],
    [`fs.copyFileSync("a", "b")`, ["a=old", "a=old b=", "a=old b=old"]],
    [`fs.promises.writeFile("a", "new")`, ["a=old", "a=", "a=new"]],
    [`fs.linkSync("a", "b"); fs.unlinkSync("a"); fs.renameSync("b", "c")`, ["a=old", "a=old b=old", "b=old", "c=old"]],
    [`try { fs.truncateSync("a"); } catch { fs.writeFileSync("b", "late"); }`, ["a=old", "a="]],
  ])("a kill can fall before each step of %s, and leaves no other state", async (code, states) => {
    const file = writeProgram(`const fs = require("fs"); ${save} setTimeout(() => { ${code}; }, 5);`);
    const left = new Set<string>();
    for (let skips = 0; skips < 5; skips += 1) {
      const [disk] = twoDisks();
      await live(file, { disk, atMs: { 2: (guest) => guest.killAtStep(skips, () => undefined) } });
      left.add([...disk.files()].map(([path, bytes]) => `${path}=${String(bytes)}`).join(" "));
    }
    expect([...left]).toEqual(states);
  });

  test("a journal that has committed keeps names and truncations through a power cut, and no unsynced data", async () => {
    const [disk] = twoDisks();
    await run(
      `${save} fs.writeFileSync("c", "kept", { flush: true }); fs.renameSync("c", "b"); fs.writeFileSync("a", "new");`,
      { disk },
    );
    disk.powerCut({ hasCommitted: true });
    expect([...disk.files()].map(([path, bytes]) => `${path}=${String(bytes)}`)).toEqual(["a=", "b=kept"]);
  });

  test("nodes may log to one file, but not talk through it", async () => {
    const disks = twoDisks();
    for (const disk of disks) expect((await run(`fs.appendFileSync("../../x", "a")`, { disk })).end?.type).toBe("exit");
    const { end } = await run(`fs.readFileSync("../../x")`, { disk: disks[0] });
    expect(end).toEqual({ type: "not-simulated", reason: expect.stringContaining("its nodes share the file") });
  });
});

describe("what is not simulated", () => {
  test.each([
    [`require("http"); try { require("net").connect(1); } catch {}`, "it uses net.connect"],
    [`new (require("worker_threads").Worker)("")`, "it uses worker_threads.Worker"],
    [`require("crypto").generateKeyPairSync("ed25519")`, "it uses crypto.generateKeyPairSync"],
    [`fs.promises.watch(".")`, "it uses fs/promises.watch"],
    [`fs.readFileSync(0)`, "it reads standard input with node:fs"],
    [`fetch("")`, "it uses fetch"],
    [`process.kill(process.pid, 0)`, "it uses process.kill"],
    [`require("domain")`, "it uses node:domain"],
    [`Deno.stdin`, "it needs Deno"],
  ])("%s is no crash", async (code, reason) => {
    expect(await run(code)).toMatchObject({ errors: "", end: { type: "not-simulated", reason } });
  });

  test.each(["/s.json", "/s"])("a module that the program has written is not missing: %s", async (name) => {
    const { end } = await run(`fs.writeFileSync("s.json", "1"); try { require(process.cwd() + "${name}"); } catch {}`);
    expect(end).toEqual({
      type: "not-simulated",
      reason: expect.stringContaining("and then loads that file as a module"),
    });
  });

  test("a command must only start Node.js", () => {
    const file = writeProgram({ main: "#!/usr/bin/env -S npx tsx\n" });
    for (const runner of [[], ["node"], ["npx", "-y", "ts-node"], ["node", "--import", "tsx", "--no-warnings"]])
      expect(guestProgramOf([...runner, file, "x"])).toMatchObject({ file, args: ["x"] });
    expect(() => guestProgramOf(["python3", file])).toThrow("it is started with python3");
    expect(() => guestProgramOf(["node", "--expose-gc", file])).toThrow("it is started with --expose-gc");
    expect(() => guestProgramOf([writeProgram({ run: "#!/bin/sh\n" })])).toThrow("it is started with sh");
    expect(() => guestProgramOf([writeProgram({ run: "\x7fELF" })])).toThrow("it is not a Node.js program");
  });
});
