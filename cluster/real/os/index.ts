// Chooses how to ask this machine about its processes and sockets.
import { portableSystem } from "./portable.js";
import { procSystem } from "./proc.js";

export * from "./cgroups.js";
export * from "./operating-system.js";
export * from "./proc.js";
export * from "./turns.js";
export { portableSystem };

export const operatingSystem = process.platform === "linux" ? procSystem : portableSystem;
