// Describes registers on jgroups-raft to Minos. `sh test/jgroups-raft/install.sh` gets the library and compiles the node.
import { askOnce, javaRegisters } from "../java-registers.mjs";

export const settings = { version: "1.1.4" };

export default ({ version }) => ({
  ...javaRegisters("jgroups-raft", version),
  // The members suspect a silent leader after 2 s. The rest is for the new view of the group, and for the votes.
  timing: { electionTimeoutMs: 3_000 },
  status: (admin, signal) => askOnce(admin, "status", signal),
  async digest({ admin, signal }) {
    const { position, pairs } = await askOnce(admin, "digest", signal);
    return { position, data: Object.fromEntries(pairs) };
  },
});
