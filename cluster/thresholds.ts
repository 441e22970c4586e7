// The form in which a plan keeps its thresholds.

/** `NAME=NUMBER,NAME=NUMBER`. */
export const thresholdsPattern = /^(?:[\w.-]+=\d{1,12}(?:,(?!$)|$)){1,64}$/;

/** Reads a text that fits `thresholdsPattern`. A later value wins. */
export const thresholdsIn = (text = ""): Readonly<Record<string, number>> =>
  Object.fromEntries([...text.matchAll(/([^,=]+)=(\d+)/g)].map(([, name = "", value]) => [name, Number(value)]));
