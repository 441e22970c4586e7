// Decides which rights a container borrows, so that it can be given a new boot id and boot time after a power cut.
//
// The engine can set neither, and only a process itself can join a time namespace. That takes CAP_SYS_ADMIN. So the
// container gets this capability, and its first program is `minos-boot`, which drops it again for good before any
// program of the image runs (cluster/real/boot/program/rights.h).
//
// The loan must not let the image's programs gain the capability. They could take it from a process that still has it,
// such as the engine's init process, if they may trace that process. Such a container borrows nothing.

/** The settings of a container that decide its rights, under the names that the engine uses. */
export interface ContainerRights {
  readonly CapAdd: readonly string[];
  readonly CapDrop: readonly string[];
  readonly SecurityOpt: readonly string[];
  readonly Privileged: boolean;
  /** Whether the container sees the processes of another container or of the machine, or another container sees its. */
  readonly sharesProcesses: boolean;
}

export interface Loan extends Pick<ContainerRights, "CapAdd" | "CapDrop" | "SecurityOpt"> {
  /** The argument RIGHTS of `minos-boot enter`, which lists the steps that undo the loan. */
  readonly undo: string;
}

const plainName = (capability: string): string => capability.toUpperCase().replace(/^CAP_/, "");
const includes = (capabilities: readonly string[], name: string): boolean => capabilities.map(plainName).includes(name);

/** Returns the settings of a container with the loan. */
export function lendBootRights(rights: ContainerRights): Loan {
  const { CapAdd, CapDrop, SecurityOpt, Privileged, sharesProcesses } = rights;
  const isDropped = (name: string): boolean => includes(CapDrop, name) || includes(CapDrop, "ALL");
  const isAdded = (name: string): boolean =>
    Privileged || includes(CapAdd, name) || (includes(CapAdd, "ALL") && !includes(CapDrop, name));

  const mayTrace = isAdded("SYS_PTRACE") || sharesProcesses;
  if (mayTrace && !isAdded("SYS_ADMIN")) return { CapAdd, CapDrop, SecurityOpt, undo: "-" };

  const lent: string[] = [];
  const steps: string[] = [];
  if (!isAdded("SYS_ADMIN")) {
    lent.push("SYS_ADMIN");
    steps.push("admin");

    // The engine gives a container CAP_SETPCAP by default.
    if (isDropped("SETPCAP") && !isAdded("SETPCAP")) {
      lent.push("SETPCAP");
      steps.push("setpcap");
    }
    if (!SecurityOpt.some((option) => /^seccomp[=:](?!builtin$)/.test(option))) steps.push("filter");
  }

  const otherOptions = SecurityOpt.filter((option) => !/^no-new-privileges(?:[=:]true)?$/.test(option));
  if (otherOptions.length < SecurityOpt.length) steps.push("no-new-privs");

  return {
    CapAdd: [...CapAdd, ...lent],
    CapDrop: CapDrop.filter((capability) => !lent.includes(plainName(capability))),
    SecurityOpt: otherOptions,
    undo: steps.join(",") || "-",
  };
}
