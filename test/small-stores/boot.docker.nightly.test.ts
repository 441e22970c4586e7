// A power cut shows a node a new boot, and a kill does not. These tests run stores that rely on that, and look at what
// the verdict says where a part of the boot cannot be reset.
import { randomUUID } from "node:crypto";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import { describeWithPowerCuts } from "../../cluster/local/testing/require-power-cuts.js";
import { describeWithCompose } from "../../docker/compose/testing/tiny-project.js";
import { containerUser } from "../../docker/host-files.js";
import { temporaryFolder } from "../testing/minos.js";
import {
  asComposeService,
  asLocalProcess,
  buildPythonImage,
  runSmallStore,
  underFaults,
  type RunResult,
} from "./small-stores.js";

const oneCut = (): readonly string[] => underFaults("power-cut");
const cutKillCut = (): readonly string[] => underFaults("power-cut", "kill", "power-cut");

/**
 * Gives Minos a /run/lock of its own. Nothing tells who has made a folder there, so one in the machine's would excuse
 * the losses of all other tests that cut the power of a local node meanwhile.
 */
const withOwnLocks = [
  "unshare",
  "--mount",
  "--propagation",
  "slave",
  "sh",
  "-c",
  'mount -n -t tmpfs locks /run/lock && mkdir /run/lock/marks && exec "$0" "$@"',
];

/** The options that start a store as a compose service with these further fields. */
function asServiceWith(variant: string, fields: object): readonly string[] {
  const file = join(temporaryFolder(), "override.json");
  writeFileSync(file, JSON.stringify({ services: { db: fields } }));
  return [...asComposeService(variant), "--compose", file];
}

/** The signs by which boot_signs.py has recognised the earlier boot, for each of its starts. */
function signsOfEachStart({ directory }: RunResult, node: string): readonly string[] {
  const log = readFileSync(join(directory, "nodes", node, "log.txt"), "utf8");
  return [...log.matchAll(/same boot: \[(.*)\]/g)].map(([, signs = ""]) => signs.replaceAll("'", ""));
}

const signsOfBoot = "boot id, boot time, written since the boot";

describeWithPowerCuts("the boot of a local node", () => {
  test("a store that trusts its unsynced index within one boot id is valid", async () => {
    const result = await runSmallStore([...asLocalProcess("boot_id"), ...oneCut()]);

    expect(result, result.summary).toMatchObject({ valid: true });
  });

  test("no sign of the boot outlasts a power cut, and every sign outlasts a kill", async () => {
    const result = await runSmallStore([...asLocalProcess("boot_signs"), ...cutKillCut()]);

    expect(result, result.summary).toMatchObject({ valid: true });
    expect(signsOfEachStart(result, "n1")).toEqual(["", "", `${signsOfBoot}, file in /dev/shm, System V segment`, ""]);
  });

  test("a store that reads the boot time only for its metrics keeps its violation", async () => {
    const result = await runSmallStore([...asLocalProcess("metrics_no_sync"), ...oneCut()]);

    expect(result, result.summary).toMatchObject({ valid: false });
  });

  test("a loss is unknown if the store has read a mark that it had left in the machine's /run", async () => {
    const result = await runSmallStore([...asLocalProcess("mark_in_run"), ...oneCut()]);
    const mark = readFileSync(join(result.directory, "nodes/n1/data/mark-path"), "utf8");
    onTestFinished(() => rmSync(mark));

    expect(result, result.summary).toMatchObject({ valid: "unknown", violations: [] });
    expect(result.unknown[0]?.cause).toBe("state-not-reset");
    expect(result.unknown[0]?.message).toContain(`n1 read the shared memory ${mark}`);
  });

  test("a loss is unknown if the store has left a folder in /run/lock, although it never opens that", async () => {
    const result = await runSmallStore([...asLocalProcess("folder_in_run"), ...oneCut()], withOwnLocks);
    const mark = readFileSync(join(result.directory, "nodes/n1/data/mark-path"), "utf8");

    expect(result, result.summary).toMatchObject({ valid: "unknown", violations: [] });
    expect(result.unknown[0]?.message).toContain(`n1 may have read the shared memory ${mark}`);
  });

  test("a loss is a suspect if the store has left a file deeper in a tmpfs, although it never opens that again", async () => {
    const result = await runSmallStore([...asLocalProcess("unopened_mark"), ...oneCut()], withOwnLocks);

    expect(result, result.summary).toMatchObject({ valid: "unknown", violations: [] });
    expect(result.unknown[0]?.cause).toBe("may-rely-on-old-file");
  });

  test("a server that tests the pid in its PID file starts again, however late its old process is reaped", async () => {
    const result = await runSmallStore([...asLocalProcess("pid_file"), ...underFaults("kill", "kill", "kill")]);

    expect(result, result.summary).toMatchObject({ valid: true, violations: [] });
  });
});

await describeWithCompose("the boot of a service", () => {
  beforeAll(buildPythonImage);

  test("no sign of the boot outlasts a power cut, and a service without root and without rights gains none", async () => {
    // The health check fails if it has a capability, may make a namespace, or sees another boot time than the node.
    const check = `
import ctypes, json
assert int(open("/proc/self/status").read().split("CapBnd:")[1].split()[0], 16) == 0
assert ctypes.CDLL(None).unshare(0x10000000) == -1
assert f"btime {json.load(open('/data/boot'))['time']}" in open("/proc/stat").read()`;
    const service = {
      // This user owns /data in the image.
      user: `${containerUser}:${containerUser}`,
      cap_drop: ["ALL"],
      security_opt: ["no-new-privileges:true"],
      init: true,
      healthcheck: { test: ["CMD", "python3", "-c", check] },
    };

    const result = await runSmallStore([...asServiceWith("boot_signs", service), ...cutKillCut()]);

    expect(result, result.summary).toMatchObject({ valid: true });
    // Docker gives a container new shared memory at each start.
    expect(signsOfEachStart(result, "db")).toEqual(["", "", signsOfBoot, ""]);
  });

  /** A seccomp profile that refuses mounts, as the default profile of AppArmor does. */
  function withoutMounts(): object {
    const file = join(temporaryFolder(), `${randomUUID()}.json`);
    const profile = { defaultAction: "SCMP_ACT_ALLOW", syscalls: [{ names: ["mount"], action: "SCMP_ACT_ERRNO" }] };
    writeFileSync(file, JSON.stringify(profile));
    return { security_opt: [`seccomp=${file}`] };
  }

  test("a loss is unknown if the store has read a boot id that could not be replaced", async () => {
    const result = await runSmallStore([...asServiceWith("boot_id", withoutMounts()), ...oneCut()]);

    expect(result, result.summary).toMatchObject({ valid: "unknown", violations: [] });
    expect(result.unknown[0]?.cause).toBe("state-not-reset");
    expect(result.unknown[0]?.message).toContain("db read the boot id");
  });

  test("a store that has not read that boot id keeps its violation", async () => {
    const result = await runSmallStore([...asServiceWith("metrics_no_sync", withoutMounts()), ...oneCut()]);

    expect(result, result.summary).toMatchObject({ valid: false });
  });

  test("a loss is unknown if the boot time could not be reset", async () => {
    const result = await runSmallStore([...asServiceWith("metrics_no_sync", { cap_add: ["SYS_PTRACE"] }), ...oneCut()]);

    expect(result, result.summary).toMatchObject({ valid: "unknown", violations: [] });
    expect(result.unknown[0]?.message).toContain("db may have read the boot time");
  });
});
