/** What happens in a step, line by line: commands, conditions and times. */
import { t } from "../i18n";
import { plainCondition } from "../model/command/plainCondition";
import { plainText } from "../model/command/typedText";
import { parseDuration } from "../model/command/units";
import type { ScriptLine } from "./lesson";
import type { MarkdownLine } from "./markdown";

/** How long a condition may take, in simulated time, unless the lesson says otherwise. */
const untilMicrosMax = 30_000_000;

const directive =
  /^(?:(point at|show|check|without|only|at most|button|type|offer|lost when|missed when|outcome within)\s+(.*)|(free text|choose several|homework)|(\d{1,4}(?:[.,]\d{1,2})?) points?)$/i;

/** Splits a line of a step's block that is about the page, and not the cluster. For any other line, the name is "". */
export function directiveOf(text: string): { readonly name: string; readonly rest: string } {
  const [, name, rest = "", flag, points] = directive.exec(text) ?? [];
  return points ? { name: "points", rest: points.replace(",", ".") } : { name: (name ?? flag ?? "").toLowerCase(), rest };
}

export function parseScriptLine({ line, text }: MarkdownLine): ScriptLine {
  const plain = /^(skip\s+)?until\s/i.test(plainText(text)) ? plainCondition(text) : plainText(text);
  const hidden = /^skip\s/i.test(plain);
  const rest = hidden ? plain.slice(4).trim() : plain;
  const until = /^until\s+(.*?\S)(?:\s+within\s+([\d.]+\s*\w+))?$/i.exec(rest);
  if (until) return { kind: "until", line, text, condition: until[1], microsMax: duration(until[2] ?? "0") || untilMicrosMax, hidden };
  if (/^[\d.,]+\s*(us|µs|ms|s|min)$/i.test(rest)) return { kind: "wait", line, text, micros: duration(rest), hidden };
  if (hidden) throw new Error(t("After skip comes a time or a condition, for example: skip 8 s, not {text}", { text: rest }));
  const step = stepBackTo(text);
  return step === null ? { kind: "command", line, text } : { kind: "back", line, text, step };
}

/** The number in a line "back to step 4"; null for any other line. */
export function stepBackTo(text: string): number | null {
  const back = /^back to step (\d{1,3})$/i.exec(plainText(text));
  return back && Number(back[1]);
}

export function duration(text: string): number {
  return parseDuration(text.replace(/\s+/g, ""), t("A time"));
}

/** Reports whether a line is a command of a client, not one that changes the cluster. */
export function isClientRequest({ text }: MarkdownLine): boolean {
  return /^(@s\d )?(put|get|scan|seek|delete)\b/i.test(plainText(text));
}
