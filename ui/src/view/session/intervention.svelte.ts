/** The user's latest step or action, whose outcome the page describes. */
import type { Intervention } from "../../model/outcome/outcome";

export const intervention = new (class {
  latest = $state.raw<Intervention | null>(null);
})();
