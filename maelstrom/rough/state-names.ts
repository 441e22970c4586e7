// Tells a file of state by its name, where nothing else can. A false positive brings kills that accuse a correct program.
// A false negative only means that no node is killed, and the verdict says so.

const ofState =
  /state|stor(?:e|age)|data|db|raft|paxos|snap|vote|persist|checkpoint|(?<![a-z])(?:wal|term|kv)(?![a-z])/i;
const ofOthers = /\.(?:log|out|err|pid|lock)$|logs?\.txt$|debug|trace|stderr|dump|metric|config/i;

/** `path` leads from the node's folder to the file. */
export const isNamedAsState = (path: string): boolean => ofState.test(path) && !ofOthers.test(path);
