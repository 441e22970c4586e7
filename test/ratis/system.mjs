// Describes registers on Apache Ratis to Minos. `sh test/ratis/install.sh` gets the library and compiles the node.
import { askOnce, javaRegisters } from "../java-registers.mjs";

export const settings = { version: "3.3.0" };

export default ({ version }) => ({
  ...javaRegisters("ratis", version),
  timing: { electionTimeoutMs: 2_000 },
  status: async (admin, signal) => ({ leader: await askOnce(admin, "status", signal) }),
});
