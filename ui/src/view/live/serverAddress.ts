/** The address of the live cluster's server, which is remembered, and its token, which is kept until the tab is closed. */
const addressKey = "raftplay.live.address";
const tokenKey = "raftplay.live.token";

/** The address of this page's own server. */
export function ownAddress(): string {
  return new URL(document.baseURI).host;
}

export function savedAddress(): string {
  return read(() => localStorage, addressKey) || ownAddress();
}

export function savedToken(address: string): string {
  return read(() => sessionStorage, `${tokenKey}.${address}`);
}

export function saveAddress(address: string, token: string): void {
  write(() => localStorage, addressKey, address === ownAddress() ? "" : address);
  write(() => sessionStorage, `${tokenKey}.${address}`, token);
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

function read(storage: () => Storage, key: string): string {
  try {
    return storage().getItem(key) ?? "";
  } catch {
    return "";
  }
}

function write(storage: () => Storage, key: string, value: string): void {
  try {
    if (value) storage().setItem(key, value);
    else storage().removeItem(key);
  } catch {
    // The user will be asked again.
  }
}
