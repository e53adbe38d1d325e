/** Where students find the page that their teacher has open. */
import { isLocalHost } from "../../session/navigation/localHost";

export interface InvitationAddress {
  readonly url: string;
  /** The shortest form of url that can be typed. */
  readonly typed: string;
  /** Further addresses of the server. */
  readonly others: readonly string[];
  /** Other devices cannot open it. */
  readonly isLocal: boolean;
}

/** addresses: where the server listens, as host:port. */
export function invitationAddress(pageUrl: string, addresses: readonly string[]): InvitationAddress {
  const { protocol, host, port, pathname } = new URL("./", pageUrl);
  // The server's own addresses have neither the path nor the TLS of a proxy.
  const isProxied = pathname !== "/" || (protocol === "https:" && !addresses[0]?.endsWith(`:${port || 443}`));
  const reachable = isLocalHost(host) && !isProxied ? addresses.filter((address) => !isLocalHost(address)) : [];
  const [first = host, ...others] = reachable;
  // Browsers add http:// and the slash after a host, but not that after a path.
  const typed = (address: string) => `${protocol === "https:" ? "https://" : ""}${address}${pathname === "/" ? "" : pathname}`;
  return { url: `${protocol}//${first}${pathname}`, typed: typed(first), others: others.map(typed), isLocal: isLocalHost(first) };
}
