import { describeErrors } from "../testing/errors.js";
import { entry } from "./index.js";

await describeErrors(entry, { standby: { provoke: ({ write, followers: [standby] }) => write(standby) } });
