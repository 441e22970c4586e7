// Finds the disks of a container in a table of mounts, in which a volume is bound to a folder of a second disk.
import { expect, test } from "vitest";
import { firstMountOf } from "./cgroups.js";

const mountTable = String.raw`21 1 254:0 / / rw - ext4 /dev/vda rw
40 21 254:16 / /mnt/fast\040disk rw - ext4 /dev/vdb rw
77 21 254:16 /db /var/lib/docker/volumes/db/_data rw - ext4 /dev/vdb rw
`;

test("the disk of a volume is watched where it stays mounted after its container has ended", () => {
  expect(firstMountOf("/var/lib/docker/volumes/db/_data", mountTable)).toBe("/mnt/fast disk");
});

test("an ordinary volume is watched in its own folder", () => {
  expect(firstMountOf("/var/lib/docker/volumes/logs/_data", mountTable)).toBe("/var/lib/docker/volumes/logs/_data");
});
