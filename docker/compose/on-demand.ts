// The code that index.ts imports on demand. It has one entry, because each further one splits the bundle into more files.
export { buildComposedTest } from "./composed.js";
export { inputsOf, referencesOf } from "./file/inputs.js";
export { readProject } from "./file/project.js";
export { imageIdOf } from "./image-id.js";
export { writeRoles } from "./init.js";
export { callingLinksOf } from "./links/calling-links.js";
export { hasCompose, probe } from "./probe.js";
