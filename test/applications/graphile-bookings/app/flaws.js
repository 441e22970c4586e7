export const switches = new Set((process.env.FLAWS ?? "none").split("+"));

export const flaw = (name) => switches.has(name) || switches.has("all");
