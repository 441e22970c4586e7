// Builds the shipped store, unless the extension `system` has been removed. Run by `npm run build:system`.
import { existsSync } from "node:fs";

const script = new URL("../system/store/build-shipped.ts", import.meta.url);
if (existsSync(script)) await import(script.href);
