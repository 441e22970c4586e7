// Makes Node.js on Linux and its children believe that they run on macOS, without /proc and /sys.
// Minos swallows many errors, so each refused path also goes to the file that LIKE_MACOS_LOG names.
// So does each program that is started.
const childProcess = require("node:child_process");
const fs = require("node:fs");
const { basename } = require("node:path");

const { LIKE_MACOS_LOG, NODE_OPTIONS } = process.env;
const note = (line) => fs.appendFileSync(LIKE_MACOS_LOG, `${line}\n`);

function before(owner, name, hook) {
  owner[name] = new Proxy(owner[name], {
    apply(original, self, args) {
      hook(args[0]);
      return Reflect.apply(original, self, args);
    },
  });
}

function assertNotLinuxPath(path) {
  if (typeof path !== "string" || !/^\/(?:proc|sys|dev\/shm)\b/.test(path)) return;
  note(`reads ${path}`);
  throw Object.assign(new Error(`macOS has no ${path}`), { code: "ENOENT" });
}

Object.defineProperty(process, "platform", { value: "darwin" });
for (const owner of [fs, fs.promises])
  for (const name of Object.keys(owner))
    if (/^[a-z]/.test(name) && typeof owner[name] === "function") before(owner, name, assertNotLinuxPath);
for (const name of ["execFileSync", "execSync", "spawnSync"])
  before(childProcess, name, (file) => note(`blocks on ${basename(file)}`));
before(childProcess.ChildProcess.prototype, "spawn", ({ file, envPairs }) => {
  note(`starts ${basename(file)}`);
  envPairs.push(`NODE_OPTIONS=${NODE_OPTIONS}`, `LIKE_MACOS_LOG=${LIKE_MACOS_LOG}`);
});
require("node:module").syncBuiltinESMExports();
