// What the package `minos-checker` has of this extension: the weaker models for `check`.
import { addPieces } from "../../common/index.js";
import { piece } from "./piece.js";

addPieces([piece]);
