/** Reports whether only this computer can reach a host, which may have a port. */
export function isLocalHost(host: string): boolean {
  return /^(([^:]+\.)?localhost|127(\.\d+){3}|0\.0\.0\.0|\[::1\])(:|$)/.test(host);
}
