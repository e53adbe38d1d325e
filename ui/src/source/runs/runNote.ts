/**
 * What the sender of a run says about it. In a link, it is a field of the run that only the page knows: the core does not need it, and other
 * versions ignore it. In a file, it is next to the run's fields.
 */
import { BinaryReader, BinaryWriter, WireType } from "@bufbuild/protobuf/wire";
import { cutText } from "../../model/state/bytes";
import type { Run } from "../../pb/sessionpb/v1/run_pb";

export const noteCharactersMax = 200;

/** Far from the numbers in run.proto. */
const no = 1000;

export function withNote(run: Run, note: string): Run {
  const data = new BinaryWriter().string(note).finish();
  return { ...run, $unknown: note === "" ? undefined : [{ no, wireType: WireType.LengthDelimited, data }] };
}

export function noteOf(run: Run): string {
  const field = run.$unknown?.find((f) => f.no === no && f.wireType === WireType.LengthDelimited);
  return field ? cutText(new BinaryReader(field.data).string().trim(), noteCharactersMax) : "";
}
