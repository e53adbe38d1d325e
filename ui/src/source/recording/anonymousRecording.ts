/** Removes names and addresses from a recording that was made from logs, and from its answer. */
import { clone, fromBinary, toBinary, type DescMessage, type Message } from "@bufbuild/protobuf";
import { AnswerSchema, LeaderChangeSchema, type Answer } from "../../pb/etcdpb/v1/etcdpb_pb";
import { RecordingSchema, type Recording } from "../../pb/sessionpb/v1/session_pb";
import { Anonymizer, isCommon } from "./anonymousText";

type Fields = Record<string, unknown>;

/** The fields that are encoded messages. */
const encoded = new Map<string, DescMessage>([
  ["leaderChange", LeaderChangeSchema],
  ["answer", AnswerSchema],
]);
/** The fields whose words are our own, and that programs read. */
const keywords = new Set(["$typeName", "case", "version", "kind", "causes", "english", "placeholders"]);

/** Members are called S1, S2 and so on. */
export function withoutNames(recording: Recording): Recording {
  const copy = clone(RecordingSchema, recording);
  removeNames(copy, []);
  return copy;
}

/** recordings: those of the answer, whose stores have names. The first one's are called S1, S2 and so on. */
export function answerWithoutNames(answer: Answer, recordings: readonly Recording[]): Answer {
  const copy = clone(AnswerSchema, answer);
  const [first = [], ...others] = recordings.map(({ segments }) => segments[0].keyframe?.stores ?? []);
  copy.names.push(...others.flat().map(({ name }) => name));
  removeNames(copy, [...first]);
  return copy;
}

function removeNames(root: Message, stores: { id: bigint; name: string }[]): void {
  const others: string[] = [];
  const files = new Set<string>();
  visit(root, (message) => {
    if (typeof message.name === "string" && typeof message.id === "bigint") {
      stores.push({ id: message.id, name: message.name });
      if (!isCommon.test(message.name)) message.name = "";
    }
    if (typeof message.file === "string") files.add(message.file);
    if (message.$typeName === AnswerSchema.typeName) for (const name of (message as Answer).names.splice(0)) others.push(name);
  });
  const anonymizer = new Anonymizer({ stores, others, files: [...files] });
  const clean = (value: unknown): unknown => (typeof value === "string" ? anonymizer.text(value) : value);
  visit(root, (message) => {
    for (const [key, value] of Object.entries(message)) {
      if (key === "file") message.file = anonymizer.file(value as string);
      else if (!keywords.has(key)) message[key] = Array.isArray(value) ? value.map(clean) : clean(value);
    }
  });
}

/** Calls a function for each message, also for those that are encoded. It may change them. */
function visit(value: unknown, call: (message: Fields) => void): void {
  if (Array.isArray(value)) for (const element of value) visit(element, call);
  else if (value !== null && typeof value === "object" && !(value instanceof Uint8Array)) {
    const message = value as Fields;
    call(message);
    for (const [key, part] of Object.entries(message)) {
      const schema = encoded.get(key);
      if (schema && part instanceof Uint8Array) {
        const inner = fromBinary(schema, part, { readUnknownFields: false });
        visit(inner, call);
        message[key] = toBinary(schema, inner);
      } else visit(part, call);
    }
  }
}
