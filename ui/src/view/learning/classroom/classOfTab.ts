/** The one thing about a membership that a page needs before it has loaded the classroom. */
import { tabStorage } from "../../../source/storage";

export const tabKey = "raftplay.class";

/** Reports whether this tab was in a class before it was reloaded. */
export function wasInClass(): boolean {
  return Boolean(tabStorage.json<{ role: string }>(tabKey).role);
}
