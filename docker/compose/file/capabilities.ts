// Says which Linux capabilities a container of a compose file, or a pod, may have without the consent `host-access`.

/**
 * The capabilities that runtimes give by default, and those that concern only the container's own processes. NET_ADMIN
 * is none of them, because a program that sets up its own packet filter may replace the firewall around it.
 */
const confinedCapabilities =
  `AUDIT_WRITE CHOWN DAC_OVERRIDE FOWNER FSETID KILL MKNOD NET_BIND_SERVICE NET_RAW SETFCAP SETGID SETPCAP SETUID
  SYS_CHROOT IPC_LOCK IPC_OWNER LEASE NET_BROADCAST SYS_NICE SYS_PTRACE SYS_RESOURCE`.split(/\s+/);

export const isConfinedCapability = (name: string): boolean =>
  confinedCapabilities.includes(name.toUpperCase().replace(/^CAP_/, ""));
