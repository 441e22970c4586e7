// The file through which the benchmark switches bugs on, and the nodes report their wrong steps. Each node maps it into its
// memory, because a system call could meet a fault of its disk:
//
//   the count of steps │ a byte for each switch │ a ring of steps │ a hash table for `differs`
import { closeSync, constants, fchmodSync, openSync, readSync, writeSync } from "node:fs";

const switchesAt = 8;
const ringAt = 512;
const stepBytes = 256;
const stepsInRing = 16_384;
const tableSlots = 2 ** 20;
const fileBytes = ringAt + stepsInRing * stepBytes + tableSlots * 8;
const readEveryMs = 100;

/** The Go file that each edited package gets. README.md explains its three functions. */
export const goSourceOf = (packageName: string, file: string): string => `package ${packageName}

import (
	"fmt"
	"hash/fnv"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"unsafe"
)

type detectFile struct {
	count    uint64
	switches [${ringAt - switchesAt}]bool
	ring     [${stepsInRing}][${stepBytes}]byte
	table    [${tableSlots}]uint64
}

var detectShared = func() *detectFile {
	if fd, err := syscall.Open(${JSON.stringify(file)}, syscall.O_RDWR|syscall.O_CLOEXEC, 0); err == nil {
		defer syscall.Close(fd)
		if bytes, err := syscall.Mmap(fd, 0, ${fileBytes}, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED); err == nil {
			return (*detectFile)(unsafe.Pointer(&bytes[0]))
		}
	}
	println("detect: cannot map the shared file, so all bugs are off")
	return new(detectFile)
}()

// The arguments of a node name its data folder, which lies in the folder of its run.
var detectRun, detectNode = func() (string, string) {
	before, after, _ := strings.Cut(strings.Join(os.Args, " "), "/nodes/")
	node, _, _ := strings.Cut(after, "/")
	folders := strings.Split(before, "/")
	return strings.Join(folders[max(0, len(folders)-2):], "/"), node
}()

func detectOn(id int) bool { return detectShared.switches[id] }

func detectOld(id int, isHit bool, details ...any) bool {
	if isHit {
		slot := &detectShared.ring[(atomic.AddUint64(&detectShared.count, 1)-1)%${stepsInRing}]
		copy(slot[1:], fmt.Sprintf("%s\\t%s\\t%s", detectRun, detectNode, fmt.Sprintln(details...)))
		slot[0] = byte(id + 1)
	}
	return isHit && detectOn(id)
}

func detectHash(parts ...any) uint64 {
	hash := fnv.New64a()
	fmt.Fprintln(hash, parts...)
	return hash.Sum64()
}

// An entry of the table has 44 bits of the place's hash, and 20 bits of the value's.
func detectDiffers(name string, position uint64, value ...any) bool {
	key := detectHash(position, detectRun, name)
	entry := key<<20 | detectHash(value...)>>44
	before := atomic.SwapUint64(&detectShared.table[(key>>40)%${tableSlots}], entry)
	return before>>20 == entry>>20 && before != entry
}
`;

/** A moment at which a node has come to the place of a bug. If its switch is on, the node has taken the wrong step. */
export interface Step {
  /** The step came after this Unix time, and within about a tenth of a second. A node's own clock may be wrong. */
  readonly afterMs: number;
  readonly bug: string;
  /** The last two parts of the path of the run's folder. */
  readonly run: string;
  readonly node: string;
  /** What the table passes to `old`, such as the stream or the key. */
  readonly details: string;
}

/** Switches the `chosen` ones of all `bugs` on. The returned function switches them off, and gives the steps since. */
export function switchOn(file: string, bugs: readonly string[], chosen: readonly string[]): () => readonly Step[] {
  // The file is emptied in place, because a process may still have it mapped. Nodes run as another user.
  const descriptor = openSync(file, constants.O_RDWR | constants.O_CREAT | constants.O_NOFOLLOW);
  const content = Buffer.alloc(fileBytes);
  for (const bug of chosen) content[switchesAt + bugs.indexOf(bug)] = 1;
  writeSync(descriptor, content);
  fchmodSync(descriptor, 0o666);

  const read = (at: number, length: number): Buffer => {
    const bytes = Buffer.alloc(length);
    readSync(descriptor, bytes, 0, length, at);
    return bytes;
  };

  // A step is read one round after it was counted, so that its node has had the time to write it.
  const steps: Step[] = [];
  let counted = { count: 0, afterMs: Date.now(), atMs: Date.now() };
  const collect = (): void => {
    while (steps.length < counted.count) {
      const slot = read(ringAt + (steps.length % stepsInRing) * stepBytes, stepBytes);
      const [run = "", node = "", details = ""] = slot.toString("utf8", 1).split(/[\t\n]/);
      steps.push({ afterMs: counted.afterMs, bug: bugs[slot.readUInt8(0) - 1] ?? "", run, node, details });
    }
    counted = { count: Number(read(0, 8).readBigUInt64LE()), afterMs: counted.atMs, atMs: Date.now() };
  };
  const timer = setInterval(collect, readEveryMs);

  return () => {
    clearInterval(timer);
    collect();
    collect();
    writeSync(descriptor, Buffer.alloc(ringAt), 0, ringAt, 0);
    closeSync(descriptor);
    return steps;
  };
}
