import { interceptorConformance } from "../../cluster/testing/interceptor-conformance.js";
import { ComposeCluster } from "./cluster.js";
import { readProject } from "./file/project.js";
import { describeWithCompose, writeProject } from "./testing/tiny-project.js";

/** Like many images, the node has no init, starts as root, and runs its server as another user. */
const changeUser = `
require("node:fs").chownSync("/data", 999, 999);
const [program, ...args] = process.argv.slice(1);
const server = require("node:child_process").spawn(program, args, { uid: 999, gid: 999, stdio: "inherit" });
process.on("SIGTERM", () => server.kill());
server.on("exit", (code) => process.exit(code));`;
const services = { n1: { init: false, entrypoint: ["node", "-e", changeUser] } };

await describeWithCompose("crash points in services", () =>
  interceptorConformance("compose", async (options) => {
    const file = await writeProject(options.directory, options.system, options.nodes, { services });
    return new ComposeCluster({ ...options, project: await readProject(file) });
  }),
);
