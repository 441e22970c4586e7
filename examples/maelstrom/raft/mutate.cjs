// node mutate.cjs BUG FILE: writes raft.cjs with one bug of bugs.json, or with "none", to FILE.
const fs = require("node:fs");
const bugs = require("./bugs.json");

const [name, file] = process.argv.slice(2);
const names = ["none", ...Object.keys(bugs)];
if (file === undefined || !names.includes(name)) {
  console.error(`usage: node mutate.cjs BUG FILE, where BUG is one of: ${names.join(", ")}`);
  process.exit(1);
}
const source = fs.readFileSync(`${__dirname}/raft.cjs`, "utf8");
const bug = bugs[name];
if (bug && source.split(bug.find).length !== 2) throw new Error(`${name} does not fit raft.cjs exactly once`);
fs.writeFileSync(file, bug ? source.replace(bug.find, () => bug.replace) : source);
