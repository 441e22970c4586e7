// The ASCII codes that the readers of text look for. Brackets have their names from EDN, which writes a (list),
// a [vector] and a {map}.
export const tab = 0x09;
export const newline = 0x0a;
export const carriageReturn = 0x0d;
export const space = 0x20;
export const quote = 0x22;
export const hash = 0x23;
export const openList = 0x28;
export const closeList = 0x29;
export const comma = 0x2c;
export const minus = 0x2d;
export const zero = 0x30;
export const nine = 0x39;
export const colon = 0x3a;
export const semicolon = 0x3b;
export const openVector = 0x5b;
export const backslash = 0x5c;
export const closeVector = 0x5d;
export const caret = 0x5e;
/** The letter "w". */
export const w = 0x77;
export const openMap = 0x7b;
export const closeMap = 0x7d;
