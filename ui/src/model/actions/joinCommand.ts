/** How to add a store to a cluster whose stores the page cannot start. */
import { Capability, type Hello, type LiveStore } from "../../pb/sessionpb/v1/session_pb";

/** One that runs is enough. */
const joinAddressesMax = 3;
const loopbackHost = /^(?:localhost|127\.[\d.]+|\[::1\])$/;

/** The stores that a new one can join, if the user is an operator who has to start it. The stores of a class are its devices. */
export function joinableStores(hello: Hello | null | undefined, isOfClass: boolean): readonly LiveStore[] | undefined {
  if (!hello?.live || hello.live.embedded || isOfClass || !hello.capabilities.includes(Capability.REPLACE_STORES)) return undefined;
  const stores = hello.live.stores.filter(({ address }) => address !== "");
  return stores.length > 0 ? stores : undefined;
}

/** An id is never used again. */
const nextLiveStoreId = (stores: readonly LiveStore[]): number => Math.max(...stores.map((s) => Number(s.storeId))) + 1;

function splitAddress(address: string): { readonly host: string; readonly port: number } {
  const colon = address.lastIndexOf(":");
  return { host: address.slice(0, colon), port: Number(address.slice(colon + 1)) };
}

/** Reports whether all stores are on one machine, where a new one has to run, too. */
export const isOnOneMachine = (stores: readonly LiveStore[]): boolean =>
  stores.every((s) => loopbackHost.test(splitAddress(s.address).host));

/** Addresses come from the stores, and the command goes into a shell. */
function shellWord(text: string): string {
  return /^[\w.:,-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

/** The command that starts a new store. With several machines, HOST stands for the new one. */
export function joinCommand(stores: readonly LiveStore[], id = nextLiveStoreId(stores)): string {
  const newest = stores.slice(-joinAddressesMax).map((s) => s.address);
  const { host, port } = splitAddress(newest[0]);
  const freePort = Math.max(...stores.map((s) => splitAddress(s.address).port)) + 1;
  const listen = isOnOneMachine(stores) ? `${host}:${freePort}` : `HOST:${port}`;
  return `raftplay store --id ${id} --join ${shellWord(newest.join(","))} --listen ${shellWord(listen)} --data-dir store-${id}`;
}
