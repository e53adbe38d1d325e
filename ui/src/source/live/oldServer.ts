/** The oldest server that this page works with. server/rpc/version.go has the same rule for stores. */
import { t } from "../../i18n";

const oldestMinor = 4;

export function isTooOld(version: string): boolean {
  const minor = /^0\.(\d+)/.exec(version)?.[1];
  return minor !== undefined && Number(minor) < oldestMinor;
}

export function oldServerRefusal(): string {
  return t("The server is too old for this page. Upgrade it to raftplay {version} or later.", { version: `0.${oldestMinor}` });
}
