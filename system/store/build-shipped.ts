// Builds the shipped store into dist/build/store. `npm run build:system` runs this script.
import { join } from "node:path";
import { packageInfo } from "../../common/index.js";
import { buildSystem, copyCodec } from "./build.js";

await copyCodec();
const build = await buildSystem({ outDirectory: join(packageInfo().root, "dist", "build", "store") });
console.log(`${build.name} ${build.version} ${build.hash}`);
