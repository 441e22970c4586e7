// Runs a command of Minos in its own image, beside the Docker engine, where this machine cannot test a compose file by
// itself. README.md explains the design, and docs/compose.md#run-wherever-docker-runs is the user's guide.
export { prepareClean } from "./clean.js";
export { imageOfMinos } from "./image.js";
export { runInImage, type ImageCommand } from "./launch.js";
export { needsOf, type ComposeTest, type SharedPath } from "./needs.js";
export { whyInImage } from "./rule.js";
