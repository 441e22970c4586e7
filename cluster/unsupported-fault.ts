import { UsageError } from "../common/index.js";

/** The cluster lacks a capability that a fault needs. On another machine, it may have it. */
export class UnsupportedFault extends UsageError {
  constructor(message: string, hint: string | null = "see docs/faults.md") {
    super(message, hint);
  }
}
