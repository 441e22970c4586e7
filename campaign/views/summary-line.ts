// The lines of which the text of a summary consists. The terminal, the page and the tools of CI each lay them out.

export interface SummaryLine {
  /** A word or two for the left column. It is empty if the line goes on with the subject of the line before. */
  readonly label: string;
  readonly text: string;
  /** Set for a command or a path, which must not be wrapped. */
  readonly isVerbatim?: true;
}

type Texts = readonly (string | undefined)[];

/** A line for each text that is present. The first one gets the label. */
export const prose = (label: string, ...texts: Texts): readonly SummaryLine[] =>
  texts.flatMap((text) => text || []).map((text, index) => ({ label: index === 0 ? label : "", text }));

/** Like `prose`, for commands and paths. */
export const verbatim = (label: string, ...texts: Texts): readonly SummaryLine[] =>
  prose(label, ...texts).map((line) => ({ ...line, isVerbatim: true }));

/** A line for a reader that wraps long lines by itself. */
export const plainLine = ({ label, text }: SummaryLine): string => `${label.padEnd(8)} ${text}`;
