// Installs the extensions of list.ts. Each entry of Minos imports this file for that effect, and so does each script that
// uses the sources directly.
import { addExtensions } from "../common/index.js";
import * as extensions from "./list.js";

addExtensions(Object.values(extensions));
