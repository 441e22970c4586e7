// The system of `copying.ts` with a bug: it claims to survive a roll-back, but trusts its disk.
import { copyingSystem } from "./copying.js";

export default copyingSystem(false);
