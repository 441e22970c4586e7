/** Prefix of stderr lines about frozen nodes. A campaign forwards these lines at once. */
export const frozenNote = "frozen: ";
