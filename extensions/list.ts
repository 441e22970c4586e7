// The extensions that come with Minos. A new one needs a line here, and nothing else outside of its folder.
export { extension as applications } from "./applications/extension.js";
export { extension as canaries } from "./canaries/extension.js";
export { extension as compose } from "../docker/compose/extension.js";
export { extension as formats } from "./formats/extension.js";
export { extension as jobs } from "./jobs/extension.js";
export { extension as kubernetes } from "./kubernetes/extension.js";
export { extension as maelstrom } from "./maelstrom/extension.js";
export { extension as modelBased } from "./model-based/extension.js";
export { extension as objects } from "./objects/extension.js";
export { extension as simulation } from "./simulation/extension.js";
export { extension as streams } from "./streams/extension.js";
export { extension as system } from "../system/extension.js";
export { extension as transactions } from "./transactions/extension.js";
export { extension as weakerModels } from "./weaker-models/extension.js";
