// The state of a campaign or a hunt.

/** The reason of a session that has stopped at its deadline. */
export const timeIsUp = "the time is up";
