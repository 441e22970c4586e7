// What an operator asks of a member.
import type { System } from "../../cluster/index.js";
import { runCommand } from "./admin.js";
import { collection, database } from "./documents.js";

export const adminActions = {
  checkpoint: {
    on: "any",
    async perform({ admin, signal }) {
      const { ok } = await runCommand<{ ok: number }>(admin, { fsync: 1 }, signal);
      return { ok };
    },
  },
  compact: {
    on: "any",
    async perform({ admin, signal }) {
      const command = { compact: collection, force: true, freeSpaceTargetMB: 1, $db: database };
      const { bytesFreed } = await runCommand<{ bytesFreed: number }>(admin, command, signal);
      return { bytesFreed };
    },
  },
  "step-down": {
    on: "leader",
    needsPeers: true,
    async perform({ admin, others, signal, untilLeads }) {
      // For so many seconds, the old primary does not stand for election.
      await runCommand(admin, { replSetStepDown: 3, secondaryCatchUpPeriodSecs: 2 }, signal);
      return untilLeads(others);
    },
  },
} satisfies System["adminActions"];
