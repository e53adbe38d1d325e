/** The address of the live cluster's server, which is remembered, and its token, which is a secret of this tab. */
import { secrets } from "../../../source/secrets";
import { sharedStorage, tabStorage } from "../../../source/storage";

const addressKey = "raftplay.live.address";
const tokenName = (address: string): string => `token.${address}`;

/** The address of this page's own server. */
export function ownAddress(): string {
  return new URL(document.baseURI).host;
}

export function savedAddress(): string {
  return tabStorage.get(addressKey) || sharedStorage.get(addressKey) || ownAddress();
}

export function savedToken(address: string): string {
  return (secrets.get(tokenName(address)) as string | undefined) ?? "";
}

/** After a reload, this tab shows the same server, whatever another one has connected to. */
export function rememberInTab(address: string): void {
  tabStorage.set(addressKey, address);
}

export function saveAddress(address: string, token: string): void {
  sharedStorage.set(addressKey, address === ownAddress() ? "" : address);
  if (token) secrets.set(tokenName(address), token);
  else secrets.delete(tokenName(address));
}

/** The WebSocket URL; empty if the address is invalid. */
export function websocketURL(address: string): string {
  const text = address.trim();
  const given = /^(ws|http)s?:\/\//i.test(text);
  const own = text === ownAddress();
  const secure = document.baseURI.startsWith("https:") && (own || !/^(localhost|127\.|\[::1\])/i.test(text));
  try {
    const url = new URL(given ? text : `${secure ? "wss" : "ws"}://${text}`);
    url.protocol = /^(wss|https):/i.test(url.protocol) ? "wss:" : "ws:";
    // Secrets are never part of a URL.
    url.username = url.password = url.search = url.hash = "";
    const folder = own ? new URL("./", document.baseURI).pathname : url.pathname.replace(/\/?$/, "/");
    url.pathname = `${folder}api/live`;
    return url.href;
  } catch {
    return "";
  }
}
