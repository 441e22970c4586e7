// Mistake: every node counts from 1.
import { isFixed, self, serve } from "./runtime.mjs";

let count = 0;

serve({ generate: () => ({ id: isFixed ? `${self.name}-${++count}` : ++count }) });
