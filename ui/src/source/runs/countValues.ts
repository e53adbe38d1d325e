import type { DescMessage } from "@bufbuild/protobuf";
import { BinaryReader, WireType } from "@bufbuild/protobuf/wire";

/** How deep messages may be nested. */
const nestingMax = 100;

/**
 * How many messages and repeated values an encoded message contains, without decoding it: an empty one takes two bytes
 * in a file and a hundred in memory. Stops when there are more than most. The same rule as countValues in Go
 * (internal/files/recordingfile/recordingfile.go).
 */
export function countValues(encoded: Uint8Array, schema: DescMessage, most: number): number {
  const reader = new BinaryReader(encoded);
  let values = 0;

  function count(message: DescMessage, end: number, depth: number): void {
    if (depth > nestingMax) throw new Error("messages are nested too deeply");
    const fields = fieldsOf(message);
    while (reader.pos < end && values <= most) {
      const [number, wireType] = reader.tag();
      const field = fields.get(number);
      const hasLength = wireType === WireType.LengthDelimited;
      if (hasLength && field?.message) {
        values++;
        const length = reader.uint32();
        count(field.message, reader.pos + length, depth + 1);
      } else if (hasLength && field?.fieldKind === "list" && field.packed) {
        for (const byte of reader.bytes()) if (byte < 0x80) values++; // the last byte of a varint
      } else {
        if (!field || field.fieldKind === "list") values++;
        reader.skip(wireType, number);
      }
    }
  }

  count(schema, encoded.length, 0);
  return values;
}

const knownFields = new WeakMap<DescMessage, Map<number, DescMessage["fields"][number]>>();

function fieldsOf(message: DescMessage): Map<number, DescMessage["fields"][number]> {
  let fields = knownFields.get(message);
  if (!fields) knownFields.set(message, (fields = new Map(message.fields.map((field) => [field.number, field]))));
  return fields;
}
