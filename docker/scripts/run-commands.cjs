// Runs several commands in order, because each `docker exec` is expensive, and prints the output of the last one.
// The argument is a JSON list of `{ args, must }`. If a command with `must` fails, the script ends with its error.
const { spawnSync } = require("node:child_process");

let lastOutput = "";
for (const { args, must } of JSON.parse(process.argv[1])) {
  const { status, stdout, stderr, error } = spawnSync(args[0], args.slice(1), { encoding: "utf8", timeout: 5000 });
  if (status !== 0 && must) {
    console.error(args.join(" ") + ": " + (error?.message || stderr).trim());
    process.exit(1);
  }
  lastOutput = stdout;
}
process.stdout.write(lastOutput);
