// The components of the simulation's panels. The build of the viewer finds this file by its place.
import "./messages.css";
import { Messages } from "./messages.js";

export const components = { messages: Messages };
