import { t } from "../../../i18n";
import { classroom } from "./classroom.svelte";

/** Why a student's page cannot show what the teacher shows; "" if it can. */
export function whyNotFollowing(): string {
  const { clustersElsewhere, shown, live, code } = classroom;
  if (clustersElsewhere) {
    return t("Your class is a cluster now, but this device is connected to another server: watch your teacher’s screen.");
  }
  if (!shown) return t("You are in class {code}. Your teacher has not started yet.", { code });
  if ("live" in shown && !live) {
    return t("Your teacher shows a live cluster, but this device is connected to another server: watch your teacher’s screen.");
  }
  return "";
}
