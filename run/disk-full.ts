import { SinkError } from "../history/index.js";

/** Whether Minos could not write one of its own files because the disk is full. */
export function isDiskFull(error: unknown): boolean {
  if (error instanceof SinkError) return error.reason === "disk-full";
  return error instanceof Error && "code" in error && error.code === "ENOSPC";
}
