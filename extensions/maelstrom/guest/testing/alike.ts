// Programs whose output and exit code do not depend on timing. Each gets two lines on an input that stays open.
import type { Code } from "./host.js";

const withLog = (code: string): string => `const { log } = console;${code}`;

const running = {
  "ticks, promises, immediates and timers keep their order": `
    const all = (name) => {
      setImmediate(() => { log(name, "immediate"); process.nextTick(log, name, "its tick"); });
      setImmediate(log, name, "second immediate");
      Promise.resolve().then(() => { log(name, "promise"); process.nextTick(log, name, "late tick"); }).then(() => log("next"));
      queueMicrotask(() => log(name, "microtask"));
      process.nextTick(() => { log(name, "tick"); process.nextTick(log, name, "inner tick"); });
    };
    all("main");
    setImmediate(() => require("fs").stat(".", () => { setTimeout(all, 0, "timer"); all("file"); }));`,
  "timers are objects": `
    const never = () => log("never");
    clearTimeout(+setTimeout(never, 1)); clearInterval(String(setTimeout(never))); clearImmediate(setImmediate(never));
    clearTimeout(null); clearTimeout({}); setTimeout(never, 1).close().refresh();
    log(setInterval(never, 50_000).unref().hasRef());
    try { setTimeout("text"); } catch (error) { log(error.code, error instanceof TypeError); }
    let count = 0;
    const timer = setTimeout(function (word) {
      log(word, this === timer);
      if (++count < 3) return timer.refresh();
      setInterval(function () { log(count, timer._destroyed); if (++count > 4) clearInterval(this); }, NaN);
    }, 2 ** 40, "again");`,
  "timers give promises": `(async () => {
    const timers = require("timers/promises");
    log(await timers.setTimeout(1, "a"), await timers.setImmediate("b"), await require("util").promisify(setTimeout)(1, "c"));
    await timers.setTimeout(50_000, 0, { signal: AbortSignal.timeout(1) }).catch((error) => log(error.name, error.code, error.cause.name));
    let count = 0;
    for await (const value of timers.setInterval(1, "d")) { log(value); if (++count > 2) break; }
  })()`,
  "an idle process exits": `
    process.once("beforeExit", () => setTimeout(log, 1, "more")).on("exit", (code) => log("exit", code));
    process.stdin; process.exitCode = 3;`,
  "nothing runs after exit": `
    process.nextTick(log, "tick"); Promise.resolve().then(() => log("promise")); process.on("exit", log);
    try { process.exit(260); } catch { log("caught"); } finally { log("finally"); }`,
  "an exception in a tick ends the process": `process.on("exit", log); process.nextTick(() => { throw 1; }); process.nextTick(log, 2);`,
  "a rejection without a handler ends the process": `
    const early = Promise.reject(1); process.nextTick(() => early.catch(log));
    setTimeout(() => { log("alive"); Promise.reject({ code: 11 }); setImmediate(log, "never"); });`,
  "handlers take exceptions and rejections": `
    process.on("uncaughtException", (error, origin) => log(error.code ?? error.message, origin));
    Promise.reject("text"); queueMicrotask(() => { throw new Error("microtask"); });
    let count = 0;
    setInterval(function () {
      if (++count < 3) throw new Error("interval");
      this.close(); process.on("unhandledRejection", (reason) => new (require("stream").PassThrough)().destroy(reason));
      Promise.reject(new RangeError("stream"));
    });`,
  "a handler that throws ends the process": `process.on("uncaughtException", () => { throw 2; }); throw 1;`,
  "readline iterates, and its end frees the process": `(async () => {
    const lines = require("readline").createInterface({ input: process.stdin, output: process.stdout });
    for await (const line of lines) { log(line); if (line === "two") break; }
    lines.close();
  })()`,
  "input waits for its reader, and flows through pipes": `
    const { Transform, Readable } = require("stream");
    Readable.from(["first\\n"]).pipe(process.stdout);
    const transform = (bytes, _, done) => { done(null, bytes.toString("hex")); process.stdin.destroy(); };
    setTimeout(() => process.stdin.pipe(new Transform({ transform })).pipe(process.stdout), 5);`,
  "output takes bytes, callbacks and corks": `
    const { stdout } = process, bytes = Buffer.from("é\\n");
    stdout.write(bytes.subarray(0, 1)); stdout.write(bytes.subarray(1), () => log("written"));
    stdout.cork(); stdout.write("a"); stdout.write("62", "hex"); stdout.uncork(); require("fs").writeSync(1, "c\\n");
    log("%d %j", 1, { a: [] }, new Map([[1, { b: new Date(0) }]]), [new Set()], stdout.isTTY, process.send, String(process));`,
  "values of Node.js belong to the program's classes": `
    const { isDeepStrictEqual } = require("util"), value = { a: [new Map([[{}, new Set([[]])]])], b: new Date(5), c: new Uint8Array(1) };
    log(isDeepStrictEqual(structuredClone(value), value), structuredClone([]).constructor === Array);
    log(Buffer.alloc(1) instanceof Uint8Array, require("events").once(process, "x") instanceof Promise, log instanceof Function);
    log(Buffer.alloc(1) instanceof Object.getPrototypeOf(Uint8Array), Buffer.alloc(1) instanceof Int8Array);
    class Own extends Error {} class Day extends Date {}
    for (const fail of [() => require("assert")(false), () => new URL(""), () => require("nothing"), () => structuredClone(log)])
      try { fail(); } catch (error) { log(error instanceof Error, error instanceof Own, error.code); }
    log(new Day() instanceof Day, new Date().constructor === Date, typeof Date(), Date.name, new Date(2020, 1).getMonth());
    leaked = 1; log(global.leaked, require.main === module, this === exports, require("path").resolve() === process.cwd());`,
  "files have callbacks, promises and streams": `(async () => {
    const fs = require("fs"), files = require("fs/promises"), { promisify } = require("util");
    await files.readFile("a").catch((error) => log(error.message, error instanceof Error));
    await files.writeFile("a", ["x", "y"], { flush: true }); await fs.promises.appendFile("a", "z\\n");
    const file = await files.open("a", "r+");
    log({ ...(await file.write("Y", 1)) }, { ...(await file.read(Buffer.alloc(2), 0, 2, 1)) }, (await file.stat()).size, await file.sync());
    for await (const line of file.readLines()) log(line);
    await file.close(); await file.sync().catch((error) => log(error.code));
    await require("stream/promises").pipeline(fs.createReadStream("a", { start: 1 }), fs.createWriteStream("b", { flags: "a", flush: true }));
    await files.rename("b", "c");
    const folder = await files.open("."); await folder.sync(); await folder.close();
    log(await promisify(fs.readFile)("c", "utf8"), await promisify(fs.exists)("b"));
    log((await files.readdir(".", { withFileTypes: true })).map((one) => [one.name, one.isFile()]));
    fs.open("d", "w", (_, fd) => fs.write(fd, "text", (...all) => { log(all); fs.close(fd, log); }));
  })()`,
};

const loading: Record<string, Code> = {
  "ES modules have live bindings, circles and awaits": {
    "main.js": `#!/usr/bin/env node
      import fallback, { count, add, "odd name" as odd, inner, x, rest } from "./a.js"
      import * as all from "./a.js"; import "./slow.js"; import "./quick.js"; import { stdout } from "node:process";
      import common, { named } from "./c.cjs"; import kind from "dual"; import own from "#own";
      import data from "./package.json" with { type: "json" }; import { createRequire } from "module";
      add(); console.log(count, odd, inner.default, x, rest, fallback(), Object.keys(all), common, named, kind, own, data.type);
      console.log(this, typeof require, createRequire(import.meta.url)("dual"), (await import("./a.js")) === all);
      await import("./none.js").catch((error) => stdout.write(error.code));
      console.log(new Error().stack.match(/main.js:\\d+:\\d+/)[0]);`,
    "a.js": `export * from "./b.js"; export * as inner from "./b.js"; export let count = 0
      export function add() { count += 1 } export { count as "odd name" }; export const { y: [x = 4], ...rest } = { y: [], z: 1 };
      export default function () { return 5 }
      (console.log)("a")`,
    "b.js": `import { add } from "./a.js"; export const early = typeof add; export default (1, early);
      process.nextTick(console.log, "tick"); Promise.resolve("promise").then(console.log);`,
    "slow.js": `console.log("slow begins"); await new Promise((done) => setTimeout(done)); console.log("slow ends");`,
    "quick.js": `console.log("quick");`,
    "c.cjs": `exports.named = 1; exports.default = 2; exports.__esModule = true;`,
    "package.json": `{ "type": "module", "imports": { "#own": "./b.js" } }`,
    "node_modules/dual/package.json": `{ "exports": { "import": "./i.mjs", "require": "./r.js" } }`,
    "node_modules/dual/i.mjs": `export default "imported";`,
    "node_modules/dual/r.js": `module.exports = "required";`,
  },
  "CommonJS needs no extension, and loads ES modules": {
    main: `#!/usr/bin/env node
      exports.early = 1; console.log(require("./lib"), require("./e.js").default, module.parent);
      import("./e.js").then(({ default: value }) => console.log(value)); return;`,
    "lib/index.js": `module.exports = [require("../main").early, require.main === module, require("./data")];`,
    "lib/data.json": `{ "a": 1 }`,
    "e.js": `export default 7;`,
  },
  "an await that never ends has an exit code": { "main.mjs": `await new Promise(() => {});` },
  "a mistake of syntax ends the process": `console.log(1); }`,
};

export const alike: Record<string, Code> = {
  ...Object.fromEntries(Object.entries(running).map(([claim, code]) => [claim, withLog(code)])),
  ...loading,
};

/** Makes the same random calls of `fs` each time, and prints each result. */
export const randomFileCalls = (count: number): string => `
  const fs = require("fs"), open = [];
  let state = 1;
  const pick = (...items) => items[(state = (state * 48271) % 2147483647) % items.length];
  const path = () => pick("a", "b", "c", "a/a", "a/b", "b/a", "a/a/a"), fd = () => pick(...open, 9999);
  const flag = () => pick("r", "r+", "w", "w+", "wx", "a", "a+", "ax+", "as"), place = () => pick(null, 0, 2, 9);
  const calls = {
    open: () => void open.push(fs.openSync(path(), flag())),
    close: () => fs.closeSync(open.shift() ?? 9999),
    write: () => fs.writeSync(fd(), "abc", place()),
    writeBytes: () => fs.writeSync(fd(), Buffer.from("12345"), 1, 2, place()),
    read: (room = Buffer.alloc(6)) => [fs.readSync(fd(), room, 1, 4, place()), room],
    truncate: () => fs.ftruncateSync(fd(), pick(0, 1, 7)),
    sync: () => fs.fsyncSync(fd()),
    writeFile: () => fs.writeFileSync(path(), "xy", { flag: flag() }),
    readFile: () => fs.readFileSync(path(), "hex"),
    stat: (stats = fs.statSync(path())) => stats.isDirectory() || stats.size,
    exists: () => fs.existsSync(path()),
    mkdir: () => fs.mkdirSync(path(), { recursive: pick(true, false) }) === undefined,
    readdir: () => fs.readdirSync(path()),
    rename: () => fs.renameSync(path(), path()),
    unlink: () => fs.unlinkSync(path()),
    rmdir: () => fs.rmdirSync(path()),
    rm: () => fs.rmSync(pick("a", "b", "c"), { recursive: pick(true, false), force: pick(true, false) }),
  };
  for (let done = 0; done < ${count}; done += 1) {
    const name = pick(...Object.keys(calls));
    try { console.log(name, calls[name]()); } catch (error) { console.log(name, error.code, name === "rename" && error.message); }
  }`;
