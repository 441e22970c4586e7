// Builds the image of Minos from this built clone, without a registry: npm run image [-- TAG]
import { packageInfo } from "../common/index.js";
import { imageNameOf } from "../docker/compose/beside/image.js";
import { connectEngine } from "../docker/index.js";
import { buildMinosImage } from "./minos-image.js";

const [tag = "minos"] = process.argv.slice(2);
await buildMinosImage(packageInfo().root, tag);

// `minos` looks for this name when it runs itself in its image.
const [repo = "", version = ""] = imageNameOf(packageInfo().root).split(":");
await connectEngine().getImage(tag).tag({ repo, tag: version });
console.log(`built the image ${tag}; try: docker run --rm ${tag} hunt --budget 10s`);
