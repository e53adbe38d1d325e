/** Logs as text for the editor: those on the stage, and those that clicks have changed. */
import { t } from "../../i18n";
import { storeName } from "../words/describe/names";
import { votersAll } from "../state/members";
import { findPeer, listRegions } from "../state/regions";
import type { Cluster } from "../state/state";
import type { Server } from "./analysis";

export function writeLogs(servers: readonly Server[]): string {
  const line = ({ name, log, down, unknown }: Server): string => `${name}${down ? " (down)" : ""}: ${unknown ? "?" : log.join(" ") || "-"}`;
  return servers.map(line).join("\n");
}

/** The voters of a region with their logs, or a sentence if the page does not have all of these. */
export function serversOnStage(cluster: Cluster, regionId: number): readonly Server[] | string {
  const region = listRegions(cluster).find(({ id }) => id === regionId)?.region;
  if (!region) return t("There are no logs on the stage.");
  const servers: Server[] = [];
  for (const store of cluster.stores.filter(({ id }) => votersAll(region).includes(id))) {
    const peer = findPeer(store, regionId);
    const name = storeName(store.id);
    if (peer && peer.entries.length < peer.lastIndex) {
      return t("The log of {store} is not known from entry 1, as after a snapshot, so it cannot be edited.", { store: name });
    }
    servers.push({ name, log: peer?.entries.map(({ term }) => term) ?? [], down: !store.up, unknown: !peer });
  }
  return servers;
}

/** A server with an empty log, and the first name of the form S4 that is free. */
export function newServer(others: readonly Server[]): Server {
  let number = others.length + 1;
  while (others.some(({ name }) => name === `S${number}`)) number++;
  return { name: `S${number}`, log: [], down: false, unknown: false };
}

/** The server with one more entry: the next one of a longer log that begins like its own, or else another of its last term. */
export function withNextEntry(server: Server, all: readonly Server[]): Server {
  const { log } = server;
  const longer = all.find((other) => other.log.length > log.length && log.every((term, at) => other.log[at] === term));
  return { ...server, unknown: false, log: [...log, longer?.log[log.length] ?? log.at(-1) ?? 1] };
}
