import { UsageError } from "../common/index.js";

/** The cluster lacks a capability that a fault needs. The same plan may well run on another machine or backend. */
export class UnsupportedFault extends UsageError {
  constructor(message: string, hint: string | null = "see docs/faults.md") {
    super(message, hint);
  }
}
