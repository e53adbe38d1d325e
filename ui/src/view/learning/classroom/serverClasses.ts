/** What the page's server says about classes. It is asked once, as early as possible. */
import { isStaticSite } from "../../../source/staticSite";
import { address } from "../../session/navigation/address";

export interface ServerClasses {
  /** Classes can be opened and joined. */
  readonly isAllowed: boolean;
  /** One is going on. */
  readonly isOpen: boolean;
}

/** The server has classes, but refuses the host name. Whoever tries to open or join one is told so. */
const misdirectedStatus = 421;

let asked: Promise<ServerClasses | null> | undefined;

/** Resolves with null if the page has no server of its own, or is part of another page. */
export function serverClasses(): Promise<ServerClasses | null> {
  asked ??= ask();
  return asked;
}

async function ask(): Promise<ServerClasses | null> {
  if (address.embedded || isStaticSite) return null;
  const response = await fetch("./classroom.json").catch(() => null);
  const { rooms }: { rooms?: number } = (await response?.json().catch(() => null)) ?? {};
  return { isAllowed: rooms !== undefined || response?.status === misdirectedStatus, isOpen: Boolean(rooms) };
}
