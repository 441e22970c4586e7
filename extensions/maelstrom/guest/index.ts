// Runs an unchanged JavaScript or TypeScript program inside of this process, in virtual time. The program gets
// simulated clocks, timers, random numbers, files and standard streams, so the same seed always gives the same run.
//
// - A "guest" is such a program, and the "host" is Minos.
// - An "incarnation" is one life of a guest, from its start to its exit or kill.
// - A "turn" is one callback of a guest, with the ticks and promises that follow from it (incarnation/turn.ts).
//
// This is not a sandbox: a hostile program could reach the host.
export { guestProgramOf, type GuestProgram } from "./code/program.js";
export { createDisks, type GuestDisk } from "./files/disk.js";
export { startGuest, type Guest, type GuestOptions } from "./guest.js";
export type { GuestClock, GuestEnd } from "./incarnation/event-loop.js";
export { NotSimulated } from "./incarnation/not-simulated.js";
export { drain } from "./incarnation/turn.js";
