// Guesses from its name whether a file holds a program's state. Minos kills nodes without being asked only if they seem
// to keep state, and for a real process it has nothing but the names of the files to go by.
//
// The guess is cautious. If it wrongly finds state, nodes are killed and a correct program is accused. If it misses
// state, no node is killed, and the verdict says so.

/** The short words `wal`, `term` and `kv` count only if they are not part of a longer word. */
const wordsOfState =
  /state|stor(?:e|age)|data|db|raft|paxos|snap|vote|persist|checkpoint|(?<![a-z])(?:wal|term|kv)(?![a-z])/i;
/** Logs, locks, debugging output and configuration. */
const wordsOfOtherFiles = /\.(?:log|out|err|pid|lock)$|logs?\.txt$|debug|trace|stderr|dump|metric|config/i;

/** `path` is relative to the node's working folder. */
export const isNamedAsState = (path: string): boolean => wordsOfState.test(path) && !wordsOfOtherFiles.test(path);
