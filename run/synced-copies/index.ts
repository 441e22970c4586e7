// On how many disks is a write synced when its client gets the answer? Clients send values that Minos
// can recognise, and strace shows when each node writes and syncs them (docs/durability.md).
export { syncedCopiesOf, type SyncedCopies } from "./finding.js";
export { withSyncedCopies } from "./traced-test.js";
