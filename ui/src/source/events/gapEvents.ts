/** Creates the events that lead from one state to a later one when nothing in between was received. */
import { create, equals, type MessageInitShape } from "@bufbuild/protobuf";
import { msg } from "../../i18n";
import { unseenEnd } from "../../model/eventLog/loggedEvent";
import type { Cluster } from "../../model/state/state";
import { EventSchema, SettingsChangedSchema, type Event, type Keyframe, type SettingsChanged } from "../../pb/sessionpb/v1/event_pb";
import type { Config } from "../../pb/sessionpb/v1/run_pb";
import type { Gap } from "../../pb/sessionpb/v1/session_pb";

const reasonDefault = msg("the page reconnected").text;

/**
 * Ends the messages in flight, reports each store's state, and sends the messages that are in flight now. The first
 * store's report has the number of events in the gap. The caller numbers the events.
 */
export function createGapEvents(before: Cluster, keyframe: Keyframe, gap: Gap | null): Event[] {
  const events: Event[] = [];
  const add = (storeId: bigint, body: MessageInitShape<typeof EventSchema>["body"], description = "") =>
    events.push(create(EventSchema, { storeId, timeMicros: keyframe.timeMicros, body, description }));
  const known = new Set(before.messages.map((m) => BigInt(m.id)));
  const inFlight = new Set(keyframe.messages.map((m) => m.id));
  for (const message of before.messages) {
    const id = BigInt(message.id);
    if (!inFlight.has(id)) add(BigInt(message.to), { case: "messageDelivered", value: { id } }, unseenEnd);
  }
  let eventsLeftOut = gap?.events ?? 0n;
  const reason = gap?.reason || reasonDefault;
  for (const store of keyframe.stores) {
    // The reason is that of the gap, and must not read as why a store is down.
    add(store.id, { case: "storeStateReported", value: { store, eventsLeftOut, reason: store.up || eventsLeftOut > 0n ? reason : "" } });
    eventsLeftOut = 0n;
  }
  const settings = settingsFromConfig(keyframe.config ?? {});
  if (!equals(SettingsChangedSchema, settings, settingsFromConfig(before.config ?? {}))) add(0n, { case: "settingsChanged", value: settings });
  for (const message of keyframe.messages) {
    if (!known.has(message.id)) add(message.fromStore, { case: "messageSent", value: { message } });
  }
  const operations = new Map(before.operations.map((o) => [BigInt(o.id), o]));
  for (const operation of keyframe.operations) {
    const here = operations.get(operation.id);
    if (!here && !operation.response) {
      add(operation.toStore, { case: "operationStarted", value: { operation } });
    } else if (here && !here.response && operation.response) {
      add(operation.toStore, { case: "operationEnded", value: { id: operation.id, response: operation.response } });
    }
  }
  return events;
}

function settingsFromConfig({ network, disk, links, filters, disks, workloads }: Partial<Config>): SettingsChanged {
  return create(SettingsChangedSchema, { network, disk, links, filters, disks, workloads });
}
