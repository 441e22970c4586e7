// Takes a snapshot of a replica: its keys, sessions and configuration after some number of decided commands. A snapshot
// may be large, so it is cut into pieces that each fit into a message. Keys come first, and sessions after them.
import { bottomBallot } from "./ballot.js";
import { charactersOfValue } from "./command-log.js";
import { zeroDigest, type Digest } from "./hash.js";
import type { Ballot, Configuration, KvResult, Snapshot, StoredCell, StoredSession, Value } from "./interface.js";
import type { Replica } from "./replica.js";

/**
 * A piece takes no further entry once its keys and values have this many characters. Heartbeats share the connection
 * with the pieces, and a larger piece would delay them for too long.
 */
const PIECE_CHARACTERS = 256 * 1024;

/** The state before the first command. */
export function emptySnapshot(configuration: Configuration): Snapshot {
  return { index: 0, ballot: bottomBallot, configuration, logHash: zeroDigest, greatestExpired: -1, pieces: [] };
}

/**
 * Takes a snapshot, with at most `pieceEntries` keys and sessions in each piece. Equal states give equal pieces on all
 * nodes. There is always at least one piece.
 */
export function snapshotOf(replica: Replica, ballot: Ballot, logHash: Digest, pieceEntries: number): Snapshot {
  let piece = newPiece();
  const pieces = [piece];
  let characters = 0;
  // Returns the piece that takes the next entry, and begins a new piece if the current one is full.
  const pieceFor = (size: number): typeof piece => {
    if (piece.cells.length + piece.sessions.length >= pieceEntries || characters >= PIECE_CHARACTERS) {
      piece = newPiece();
      pieces.push(piece);
      characters = 0;
    }
    characters += size;
    return piece;
  };

  // A cell is [key, value, list], and its content is the list if it has one. A session is [id, acknowledgedBelow,
  // answers]. Each goes into the piece that `pieceFor` returns for its size in characters.
  for (const cell of replica.stateMachine.save())
    pieceFor(cell[0].length + charactersIn(cell[2] ?? cell[1])).cells.push(cell);
  for (const session of replica.sessions.save())
    pieceFor(session[2].reduce((sum, [, result]) => sum + charactersOfResult(result), 0)).sessions.push(session);

  const { applied: index, configuration, sessions } = replica;
  return { index, ballot, configuration, logHash, greatestExpired: sessions.greatestExpired, pieces };
}

const newPiece = (): { cells: StoredCell[]; sessions: StoredSession[] } => ({ cells: [], sessions: [] });

function charactersIn(content: Value | readonly Value[]): number {
  if (typeof content !== "object" || content === null) return charactersOfValue(content);
  return content.reduce((sum: number, value) => sum + charactersOfValue(value), 0);
}

function charactersOfResult(result: KvResult): number {
  if (result.function === "get") return charactersIn(result.value);
  if (result.function === "put") return charactersIn(result.previous);
  if (result.function === "cas") return charactersIn(result.observed);
  return result.steps.reduce((sum, [, key, content]) => sum + key.length + charactersIn(content), 0);
}
