// The small system of `copying.ts` with a bug: it says that it survives a disk that forgets, and
// believes the disk.
import { copyingSystem } from "./copying.js";

export default copyingSystem(false);
