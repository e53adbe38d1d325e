/** All that the page knows about one command. CONTRIBUTING.md says how to add one. */
import type { Message } from "../../i18n";
import type { RaftCommandRequest } from "../../pb/raftcmdpb/v1/raftcmdpb_pb";
import type { Bug } from "../../pb/sessionpb/v1/fault_pb";
import type { Capability } from "../../pb/sessionpb/v1/session_pb";
import type { Action } from "../actions/builders";
import type { MenuAction } from "../actions/membershipActions";
import type { WorkloadCommand } from "../actions/workloadSettings";
import type { LinkState } from "../state/linkState";
import type { Cluster, Message as SentMessage, Store } from "../state/state";
import type { Precondition } from "./examples";
import type { FaultCommand } from "./faultCommand";
import type { CommandLimits } from "./limits";
import type { MenuBuilder, RegionMenuBuilder } from "./menuBuilder";
import type { Token } from "./tokenizer";

export type ActionBody = Action["action"];

export interface CommandDefinition extends CommandMenus {
  /** One or two words, in lower case. */
  readonly name: string;
  /** Other spellings that the parser accepts. */
  readonly aliases?: readonly string[];
  /** What other tools call it. The page refuses these words, and suggests the name. */
  readonly synonyms?: readonly string[];
  /** A more general command. A lesson's rule about that one includes this one. */
  readonly kindOf?: string;
  readonly flags?: readonly string[];
  /** Set if the arguments are free text, whose spelling must not be corrected. */
  readonly takes?: "keys" | "condition";
  /** It may name the next store, which is then added first. */
  readonly addsStores?: boolean;
  /** Without this capability, the help lists the command as not available. */
  readonly needs: Capability;
  /** Its entries in the help. */
  readonly examples?: readonly CommandExample[];
  /** For a command without examples: the command whose entry mentions it. */
  readonly explainedWith?: string;
  /** Throws a CommandSyntaxError if the line is wrong. */
  parse(line: CommandLine, limits: CommandLimits): ParsedCommand;
  /** The words that may come next. The caller keeps those that fit what has been typed. */
  complete?(typing: Typing, limits: CommandLimits): readonly string[];
  /**
   * One or more lines that may give the action in this cluster; false for another command's action.
   * They can be guesses, because printAction parses each one and discards those that are not exact.
   */
  print?(action: ActionBody, cluster: Cluster): string | readonly string[] | false;
  /**
   * Reports whether an action does what this command does, even if it comes from a menu or a
   * dialog. A lesson's rules ask this. By default, a command covers the actions that it prints.
   */
  covers?(action: ActionBody, cluster: Cluster): boolean;
}

/** Nothing, one item or several. */
export type MenuItems = false | MenuAction | readonly MenuAction[];

/** What a command adds to the menus. Items appear in the order of the definitions. */
interface CommandMenus {
  /** A store's menu has three parts. The first is also shown in Present. */
  processMenu?(menu: MenuBuilder, store: Store): MenuItems;
  faultMenu?(menu: MenuBuilder, store: Store): MenuItems;
  memberMenu?(menu: RegionMenuBuilder, store: Store): MenuItems;
  regionMenu?(menu: RegionMenuBuilder): MenuItems;
  linkMenu?(menu: MenuBuilder, directions: readonly LinkState[]): MenuItems;
  messageMenu?(menu: Pick<MenuBuilder, "action" | "nowMicros">, message: SentMessage): MenuItems;
}

interface CommandExample {
  /** With placeholders such as {running}, which examples.ts fills in. */
  readonly template: string;
  readonly does: Message;
  /** Replaces the command's capability. */
  readonly needs?: Capability;
  readonly when?: Precondition;
}

export interface CommandLine {
  /** The name or alias with which the line begins, in lower case. */
  readonly name: string;
  /** Its first word in the characters that were typed. */
  readonly typedName?: string;
  readonly args: readonly Token[];
  /** From "@S2" and "#2" before the name; 0 if they are absent. */
  readonly storeId: number;
  readonly regionId: number;
}

/** A line that is being typed. Its words are in lower case. */
export interface Typing {
  /** The complete words after the name. */
  readonly args: readonly string[];
  /** The last complete word, which may be the name. */
  readonly last: string;
  /** The word that has been begun; "" after a space. */
  readonly word: string;
  /** The names of all stores, and of those that the line does not have yet. */
  readonly stores: readonly string[];
  readonly unusedStores: readonly string[];
  /** The next store, if one can be added. */
  readonly newStores: readonly string[];
}

export type ParsedCommand =
  | {
      readonly kind: "propose";
      /** 0: the page chooses. */
      readonly storeId: number;
      /** 0: the region is chosen by the command's key, or else by the page. */
      readonly regionId: number;
      /** How many stores have to be added first. */
      readonly addStores: number;
      readonly request: RaftCommandRequest;
    }
  | FaultCommand
  | ({ readonly kind: "clients" } & WorkloadCommand)
  | { readonly kind: "recover" }
  /** text: as it was typed. condition: as the simulation reads it. */
  | { readonly kind: "until"; readonly text: string; readonly condition: string; readonly once: boolean }
  | { readonly kind: "find"; readonly text: string; readonly condition: string }
  /** Bug.UNSPECIFIED restores all rules. */
  | { readonly kind: "changeRule"; readonly change: Bug }
  | { readonly kind: "help" }
  | { readonly kind: "invalid"; readonly sentence: string };

/** Completes a command that takes one store. */
export function firstStore({ args, stores }: Typing): readonly string[] {
  return args.length === 0 ? stores : [];
}
