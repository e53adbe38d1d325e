/** Removes names and addresses from a recording that was made from logs. */
import { clone, fromBinary, toBinary } from "@bufbuild/protobuf";
import { LeaderChangeSchema } from "../../pb/etcdpb/v1/etcdpb_pb";
import { RecordingSchema, type Recording } from "../../pb/sessionpb/v1/session_pb";

/** URLs, IP addresses, and hosts with a port or after "lookup". */
const addresses = /\b\w+:\/\/[^\s"',\]]+|\b(?:\d{1,3}\.){3}\d{1,3}(?::\d+)?|\[[\da-f:.%]*:[\da-f:.%]*\](?::\d+)?|\b[\w-]*[a-z][\w.-]*:\d{2,5}\b|(?<=\blookup )\S+/gi;

/** Members are called S1, S2 and so on, and their logs after them. */
export function withoutNames(recording: Recording): Recording {
  const copy = clone(RecordingSchema, recording);
  const names = new Map<string, string>();
  const files = new Map<string, string>();
  visit(copy, (message) => {
    if (typeof message.name === "string" && message.name && typeof message.id === "bigint") {
      names.set(message.name, `S${message.id}`);
      message.name = "";
    }
  });
  const known = [...names.keys()].sort((a, b) => b.length - a.length).map((name) => name.replace(/[^\w]/g, "\\$&"));
  const named = known.length > 0 ? new RegExp(`(?<![\\w.-])(?:${known.join("|")})(?![\\w-])`, "g") : null;
  const clean = (text: string) => {
    const anonymous = named ? text.replace(named, (name) => names.get(name)!) : text;
    return anonymous.replace(addresses, (address) => (address.startsWith("https://etcd.io/") ? address : "(address)"));
  };
  const fileName = (name: string) => files.get(name) ?? files.set(name, `log ${files.size + 1}`).get(name);
  const cleanAll = (message: Record<string, unknown>) => {
    for (const [key, value] of Object.entries(message)) {
      if (key === "file") message.file = fileName(value as string);
      else if (key === "leaderChange" && value instanceof Uint8Array && value.length > 0) {
        const change = fromBinary(LeaderChangeSchema, value);
        visit(change, cleanAll);
        message.leaderChange = toBinary(LeaderChangeSchema, change);
      } else if (typeof value === "string" && key !== "$typeName" && key !== "case" && key !== "version") message[key] = clean(value);
      else if (Array.isArray(value)) value.forEach((text, at) => typeof text === "string" && (value[at] = clean(text)));
    }
  };
  visit(copy, cleanAll);
  return copy;
}

function visit(value: unknown, call: (message: Record<string, unknown>) => void): void {
  if (Array.isArray(value)) for (const element of value) visit(element, call);
  else if (value !== null && typeof value === "object" && !(value instanceof Uint8Array)) {
    call(value as Record<string, unknown>);
    for (const part of Object.values(value)) visit(part, call);
  }
}
