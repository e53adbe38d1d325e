/** Reads the lines around one line of a log, without reading the rest of a large file. */

const marginBytes = 12_000;
const linesBefore = 4;
const linesAfter = 6;

export interface LogExcerpt {
  /** The number of the first line. */
  readonly first: number;
  readonly lines: readonly string[];
}

/** offset: where the line begins, in bytes of the log's text. */
export async function readExcerpt(readRange: (from: number, to: number) => Promise<Uint8Array>, line: number, offset: number): Promise<LogExcerpt> {
  const from = Math.max(0, offset - marginBytes);
  const bytes = await readRange(from, offset + marginBytes);
  const text = (part: Uint8Array) => new TextDecoder().decode(part).split("\n");
  const before = text(bytes.subarray(0, offset - from)).slice(0, -1);
  // The first line may be cut.
  const complete = (from > 0 ? before.slice(1) : before).slice(-linesBefore);
  const after = text(bytes.subarray(offset - from)).slice(0, linesAfter + 1);
  if (after.at(-1) === "") after.pop();
  return { first: line - complete.length, lines: [...complete, ...after] };
}

/** A line of JSON without what is the same in most of them: its time, its message and its fields. Other lines stay as they are. */
export function shortLine(line: string): string {
  const start = line.indexOf('{"level"');
  try {
    const { level, ts, msg, logger: _, caller: __, ...fields } = JSON.parse(line.slice(start)) as Record<string, unknown>;
    if (typeof ts !== "string" || msg === undefined) return line;
    const more = Object.entries(fields).map(([name, value]) => ` ${name}=${typeof value === "string" ? value : JSON.stringify(value)}`);
    return `${ts.slice(11, 23)} ${level === "info" ? "" : `${level} `}${msg}${more.join("")}`;
  } catch {
    return line;
  }
}
