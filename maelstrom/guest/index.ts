// Runs an unchanged JavaScript or TypeScript program on a clock that is passed in. This is no sandbox.
export { guestProgramOf, type GuestProgram } from "./code/program.js";
export { createDisks, type GuestDisk } from "./files/disk.js";
export { startGuest, type Guest, type GuestOptions } from "./guest.js";
export type { GuestClock, GuestEnd } from "./incarnation/event-loop.js";
export { NotSimulated } from "./incarnation/not-simulated.js";
export { drain } from "./incarnation/turn.js";
