// Lists the programs of a real node, and pauses one of them while the others run on. A node may consist of several
// processes, such as a server and its helpers. All processes with the same name count as one program.
import { basename } from "node:path";
import type { NodeName } from "../names.js";
import type { Programs } from "../parts.js";
import type { RealInterceptors } from "./interceptor/real-interceptors.js";
import { operatingSystem, sendSignal, type ProcessFacts } from "./os/index.js";

/** Shells and other wrappers only wait for their children, so pausing them would test nothing. */
export const wrapperName = /^(?:(?:a|ba|da)?sh|sleep|tini|dumb-init|docker-init|minos-interceptor|minos-boot)$/;

/** `pidsOf` gives all processes of a node on this machine. */
export function programsOf(
  pidsOf: (node: NodeName) => Promise<readonly number[]>,
  interceptors: RealInterceptors,
): Programs {
  async function processesOf(node: NodeName) {
    const pids = await pidsOf(node);
    const table = await operatingSystem.processes(pids);
    const living = pids.flatMap((pid) => table.factsOf(pid) ?? []).filter(({ state }) => state !== "exited");

    // A server may write its role behind its name, as in "postgres: walsender".
    const nameOf = ({ pid }: ProcessFacts): string => basename(table.commandOf(pid).split(/[ :]/)[0] ?? "");
    const names = living.map(nameOf).filter((name) => name !== "" && !wrapperName.test(name));
    return { living, byName: new Map(names.map((name) => [name, living.filter((facts) => nameOf(facts) === name)])) };
  }

  return {
    async observe(node) {
      const { byName } = await processesOf(node);
      return [...byName].map(([name, processes]) => ({
        name,
        isPaused: processes.some(({ state }) => state === "paused"),
      }));
    },

    async setPaused(node, name, isPaused) {
      const { living, byName } = await processesOf(node);
      const named = byName.get(name) ?? [];
      // Resuming is not limited to the named program, but takes every paused process of the node, for two reasons. `su`
      // and `runuser` stop themselves when their child stops. And a process that had just started when it was paused
      // may show another name by now.
      const targets = isPaused ? named : living.filter((facts) => named.includes(facts) || facts.state === "paused");

      const signalAll = async () => targets.forEach((facts) => sendSignal(facts, isPaused ? "SIGSTOP" : "SIGCONT"));
      if (isPaused) return interceptors.pausing(node, signalAll);
      interceptors.of(node)?.beforeResume(targets.map(({ pid }) => pid));
      await signalAll();
    },
  };
}
