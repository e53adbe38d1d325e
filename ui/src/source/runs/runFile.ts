import { fromJson } from "@bufbuild/protobuf";
import { t } from "../../i18n";
import renamed from "../../../../core/pb/sessionpb/v1/renamed_fields.txt?raw";
import { RunSchema, type Run } from "../../pb/sessionpb/v1/run_pb";
import { noteOf, withNote } from "./runNote";

/** In quotation marks, because anybody can write anything there. */
export function describeNote(run: Run): string {
  const note = noteOf(run);
  return note && t("Note from the sender: “{note}”", { note });
}

/** Parses an exported run. Renamed fields are migrated as UpgradeRunJSON does it in Go. */
export function parseRun(text: string): Run {
  for (const [, old, now] of renamed.matchAll(/(\S+) (\S+)/g)) text = text.replace(new RegExp(old, "g"), now);
  const { note = "", ...run } = JSON.parse(text);
  return withNote(fromJson(RunSchema, run), String(note));
}

/** The revision that an exported run names, even if parseRun does not know its other fields. */
export function namedRevision(text: string): number {
  try {
    const revision = Number(JSON.parse(text).config.revision);
    return Number.isInteger(revision) ? revision : 0;
  } catch {
    return 0;
  }
}
