// Runs many commands, because each exec in a container is expensive. Prints the output of the last one.
const { spawnSync } = require("node:child_process");
let last = "";
for (const { args, must } of JSON.parse(process.argv[1])) {
  const { status, stdout, stderr, error } = spawnSync(args[0], args.slice(1), { encoding: "utf8", timeout: 5000 });
  if (status !== 0 && must) {
    console.error(args.join(" ") + ": " + (error?.message || stderr).trim());
    process.exit(1);
  }
  last = stdout;
}
process.stdout.write(last);
