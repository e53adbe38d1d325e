/** Commands on a message in flight, and filters for the messages to come. */
import { create, equals } from "@bufbuild/protobuf";
import { msg, t, tc } from "../../i18n";
import { HoldReason } from "../../pb/sessionpb/v1/event_pb";
import { FilterAction, FilterSchema, MessageType } from "../../pb/sessionpb/v1/fault_pb";
import { Capability } from "../../pb/sessionpb/v1/session_pb";
import { delayMessage, deliverMessage, dropMessage, duplicateMessage, holdMessage, releaseMessage, setFilters } from "../actions/builders";
import type { ActionKind } from "../actions/capabilities";
import type { Cluster } from "../state/state";
import { describeFilter } from "../words/describe/faults";
import { storeName } from "../words/describe/names";
import { capitalize, formatDuration, formatSeries } from "../words/format";
import type { ActionBody, CommandDefinition, Typing } from "./definition";
import { newFaultCommand, type FaultCommand } from "./faultCommand";
import { parseRegionId, parseStoreId, storeWord, type CommandLimits } from "./limits";
import { splitAtArrows } from "./linkCommands";
import { common } from "./menuBuilder";
import { CommandSyntaxError, joinWords, wordFor } from "./tokenizer";
import { parseDuration, printDuration } from "./units";

/** More numbers would leave no room for the message types among the completions. */
const completedMessagesMax = 4;
const menuDelayMicros = 500_000;

export const messageCommands: readonly CommandDefinition[] = [
  {
    name: "lose",
    synonyms: ["drop"],
    needs: Capability.CONTROL_MESSAGES,
    examples: [
      {
        template: "lose append-response from {running}",
        does: msg("loses all such messages from now on; also: hold, delay … 500ms, duplicate; to S3; #2"),
      },
    ],
    parse: ({ name, args }, limits) => parseFilter(name, FilterAction.DROP, splitAtArrows(args), limits),
    complete: completeFilter,
    print: (action, cluster) => printFilter("lose", action, cluster),
    covers: (action, cluster) => addedFilters(action, cluster).includes(FilterAction.DROP),
  },
  {
    name: "filters",
    needs: Capability.CONTROL_MESSAGES,
    examples: [{ template: "filters off", does: msg("removes all these filters") }],
    parse({ args }) {
      if (splitAtArrows(args).join(" ").toLowerCase() !== "off") {
        throw new CommandSyntaxError(t("To remove all filters, type: filters off"));
      }
      return newFaultCommand(setFilters([]), t("All filters are removed"));
    },
    complete: ({ args }) => (args.length === 0 ? ["off"] : []),
    print: (action) => action.case === "setFilters" && "filters off",
    covers(action, cluster) {
      return action.case === "setFilters" && addedFilters(action, cluster).length === 0;
    },
  },
  onMessage({
    name: "deliver",
    needs: Capability.CONTROL_MESSAGES,
    examples: [{ template: "deliver {message}", does: msg("delivers the message now") }],
    actionKind: "deliverMessage",
    act: (id) => newFaultCommand(deliverMessage(id), t("Message {id} is delivered", { id })),
    messageMenu(menu, { id, holdReason, dueMicros }) {
      const duration = formatDuration(Math.max(0, dueMicros - menu.nowMicros));
      const detail = holdReason ? t("even though it is held") : t("instead of in {duration}", { duration });
      return menu.action(t("Deliver now"), detail, deliverMessage(id));
    },
  }),
  onMessage({
    name: "drop",
    needs: Capability.CONTROL_MESSAGES,
    examples: [{ template: "drop {message}", does: msg("loses the message") }],
    actionKind: "dropMessage",
    act: (id) => newFaultCommand(dropMessage(id), t("Message {id} is dropped", { id })),
    messageMenu(menu, { id, to }) {
      const detail = t("{store} never receives it", { store: storeName(to) });
      return common(menu.action(t("Drop"), detail, dropMessage(id), "", true));
    },
  }),
  onMessage({
    name: "hold",
    needs: Capability.CONTROL_MESSAGES,
    examples: [
      {
        template: "hold {message}",
        does: msg("stops the message with that number where it is until you release it, as in release 123"),
      },
    ],
    actionKind: "holdMessage",
    filter: FilterAction.HOLD,
    act: (id) => newFaultCommand(holdMessage(id), t("Message {id} is held", { id })),
    messageMenu(menu, { id, holdReason }) {
      const detail = t("it stays where it is until you release it");
      return !holdReason && menu.action(t("Hold"), detail, holdMessage(id));
    },
  }),
  onMessage({
    name: "release",
    needs: Capability.CONTROL_MESSAGES,
    explainedWith: "hold",
    actionKind: "releaseMessage",
    act: (id) => newFaultCommand(releaseMessage(id), t("Message {id} is released", { id })),
    messageMenu(menu, { id, to, holdReason }) {
      if (!holdReason) return false;
      const refusals: Partial<Record<HoldReason, string>> = {
        [HoldReason.CLOGGED]: t("its link is clogged: repair the link"),
        [HoldReason.PAUSED]: t("{store} is paused: resume it", { store: storeName(to) }),
      };
      const detail = t("it continues from where it is");
      return { ...menu.action(t("Release"), detail, releaseMessage(id), refusals[holdReason]), isCommon: Boolean(holdReason) };
    },
  }),
  onMessage({
    name: "delay",
    needs: Capability.CONTROL_MESSAGES,
    examples: [{ template: "delay {message} 500ms", does: msg("delays the message by 500 ms") }],
    actionKind: "delayMessage",
    filter: FilterAction.DELAY,
    takesTime: true,
    act(id, time) {
      const micros = parseDuration(time, t("The delay"));
      const duration = formatDuration(micros);
      const description = t("Message {id} is delayed by {duration}", { id, duration });
      return newFaultCommand(delayMessage(id, micros), description);
    },
    messageMenu(menu, { id, holdReason }) {
      const duration = formatDuration(menuDelayMicros);
      const detail = t("by {duration}; later messages may overtake it", { duration });
      const refusal = holdReason ? t("it is held") : "";
      return menu.action(tc("verb", "Delay"), detail, delayMessage(id, menuDelayMicros), refusal);
    },
  }),
  onMessage({
    name: "duplicate",
    needs: Capability.CONTROL_MESSAGES,
    examples: [{ template: "duplicate {message}", does: msg("sends a copy of the message") }],
    actionKind: "duplicateMessage",
    filter: FilterAction.DUPLICATE,
    act: (id) => newFaultCommand(duplicateMessage(id), t("Message {id} is duplicated", { id })),
    messageMenu(menu, { id }) {
      return menu.action(tc("verb", "Duplicate"), t("sends a copy of it"), duplicateMessage(id));
    },
  }),
];

interface MessageCommand extends Omit<CommandDefinition, "parse"> {
  readonly actionKind: ActionKind;
  /** Set if the command can also add a filter: "hold append from S1" as well as "hold 123". */
  readonly filter?: FilterAction;
  readonly takesTime?: boolean;
  act(messageId: number, time: string): FaultCommand;
}

function onMessage(command: MessageCommand): CommandDefinition {
  const { name, actionKind, filter } = command;
  return {
    ...command,
    parse({ args }, limits) {
      const words = splitAtArrows(args);
      const addsFilter = filter && words.length > 0 && !/^\d+$/.test(words[0]);
      if (addsFilter) return parseFilter(name, filter, words, limits);
      return command.act(parseMessageId(command, words, limits), words[1]);
    },
    complete(typing, { cluster }) {
      const flying = typing.args.length === 0 ? (cluster?.messages ?? []) : [];
      const ids = flying.slice(0, completedMessagesMax).map(({ id }) => String(id));
      return filter ? [...ids, ...completeFilter(typing)] : ids;
    },
    print(action, cluster) {
      if (action.case === actionKind && "messageId" in action.value) {
        const time = action.case === "delayMessage" && printDuration(action.value.delayMicros);
        return joinWords(name, String(action.value.messageId), time);
      }
      return filter !== undefined && printFilter(name, action, cluster);
    },
    covers(action, cluster) {
      const addsFilter = addedFilters(action, cluster).some((added) => added === filter);
      return addsFilter || action.case === actionKind;
    },
  };
}

function parseMessageId(command: MessageCommand, words: readonly string[], limits: CommandLimits): number {
  const { name, takesTime } = command;
  if (words.length !== (takesTime ? 2 : 1) || !/^\d{1,15}$/.test(words[0])) {
    const example = { command: name, id: limits.cluster?.messages[0]?.id ?? 123 };
    throw new CommandSyntaxError(
      takesTime
        ? t("{command} takes the number of a message and a duration, for example: {command} {id} 500ms", example)
        : t("{command} takes the number of a message, for example: {command} {id}", example),
    );
  }
  const id = Number(words[0]);
  if (limits.cluster && !limits.cluster.messages.some((message) => message.id === id)) {
    throw new CommandSyntaxError(t("Message {id} is not in flight; select one on the stage to see its number", { id }));
  }
  return id;
}

/** What the new filters of an action do. It also lists the filters that stay. */
function addedFilters(action: ActionBody, { config }: Cluster): FilterAction[] {
  if (action.case !== "setFilters") return [];
  const added = [...action.value.filters];
  for (const old of config?.filters ?? []) {
    const at = added.findIndex((filter) => equals(FilterSchema, filter, old));
    if (at >= 0) added.splice(at, 1);
  }
  return added.map((filter) => filter.action);
}

function completeFilter({ args, last, stores }: Typing): readonly string[] {
  if (args.length === 0) return [...messageTypes.keys()];
  if (last === "from" || last === "to") return stores;
  return /^\d+$/.test(args[0]) ? [] : ["from", "to"];
}

function printFilter(name: string, action: ActionBody, cluster: Cluster): string | false {
  if (action.case !== "setFilters" || action.value.filters.length === 0) return false;
  const [{ type, delayMicros, fromStore, toStore, regionId }] = action.value.filters;
  return joinWords(
    name,
    wordFor(messageTypes, type),
    delayMicros > 0n && printDuration(delayMicros),
    fromStore > 0n && `from ${storeWord(fromStore, cluster)}`,
    toStore > 0n && `to ${storeWord(toStore, cluster)}`,
    regionId > 0n && `#${regionId}`,
  );
}

/** Message types as users type them. */
export const messageTypes: ReadonlyMap<string, MessageType> = new Map([
  ["append", MessageType.APPEND],
  ["append-response", MessageType.APPEND_RESPONSE],
  ["vote", MessageType.VOTE],
  ["vote-response", MessageType.VOTE_RESPONSE],
  ["pre-vote", MessageType.PRE_VOTE],
  ["pre-vote-response", MessageType.PRE_VOTE_RESPONSE],
  ["heartbeat", MessageType.HEARTBEAT],
  ["heartbeat-response", MessageType.HEARTBEAT_RESPONSE],
  ["snapshot", MessageType.SNAPSHOT],
  ["snapshot-ack", MessageType.SNAPSHOT_ACK],
  ["timeout-now", MessageType.TIMEOUT_NOW],
  ["read-index", MessageType.READ_INDEX],
  ["read-index-response", MessageType.READ_INDEX_RESPONSE],
  ["messages", MessageType.UNSPECIFIED],
]);

/** Parses "append-response from S2 to S1 #2" and adds it before the other filters. */
function parseFilter(name: string, action: FilterAction, words: readonly string[], limits: CommandLimits): FaultCommand {
  const made = create(FilterSchema, { action: action });
  let typed = false;
  for (let at = 0; at < words.length; at++) {
    const word = words[at].toLowerCase();
    const type = messageTypes.get(word.replace(/s$/, "")) ?? messageTypes.get(word);
    if (word === "from" || word === "to") {
      const id = BigInt(parseStoreId(words[++at] ?? "", limits));
      if (word === "from") made.fromStore = id;
      else made.toStore = id;
    } else if (word.startsWith("#")) {
      made.regionId = BigInt(parseRegionId(word.slice(1), limits));
    } else if (type !== undefined && !typed) {
      made.type = type;
      typed = true;
    } else if (action === FilterAction.DELAY && /^\d/.test(word)) {
      made.delayMicros = BigInt(parseDuration(word, t("The delay")));
    } else {
      throw new CommandSyntaxError(
        t("There is no message type {text}; examples are {types}", {
          text: words[at],
          types: formatSeries([...messageTypes.keys()].slice(0, 8)),
        }),
      );
    }
  }
  if (!typed && made.fromStore === 0n && made.toStore === 0n) {
    throw new CommandSyntaxError(
      t("{command} takes a message type, a sender or a receiver, for example: {command} append-response from S2", { command: name }),
    );
  }
  if (made.fromStore !== 0n && made.fromStore === made.toStore)
    throw new CommandSyntaxError(t("{store} sends no messages to itself", { store: storeName(Number(made.toStore)) }));
  if (action === FilterAction.DELAY && made.delayMicros === 0n) {
    throw new CommandSyntaxError(t("delay takes a message type and a duration, for example: delay append 500ms from S1"));
  }
  return newFaultCommand(setFilters([made, ...(limits.cluster?.config?.filters ?? [])]), capitalize(describeFilter(made)));
}
