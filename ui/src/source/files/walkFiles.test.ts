import { readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { LimitError, Walk } from "./walkFiles";
import { describeProblem } from "./fileProblem";

const path = new URL("../../../../internal/files/input/testdata/walks.json", import.meta.url);
const cases = JSON.parse(readFileSync(path, "utf8")) as { name: string; file: string; want: string[] }[];

/** What a walk finds. Of a problem, it has what comes before the advice. */
function transcript(pieces: Iterable<Uint8Array>, name = "f"): string[] {
  const found: string[] = [];
  const walk = new Walk(
    {
      text: (file, text) => found.push(`${file}: ${Buffer.concat([...text]).toString()}`),
      ignored: (file) => found.push(`${file} is ignored`),
      failed: (file, problem) =>
        found.push(describeProblem(file, problem).replace("could only be read in part, because it ", "").split(/:|\.$/)[0]),
    },
    16 << 20,
  );
  try {
    walk.file(name, pieces);
  } catch (error) {
    if (!(error instanceof LimitError)) throw error;
    found.push(`refused: ${error.message.split(":")[0]}`);
  }
  return found;
}

describe("a walk", () => {
  it.each(cases)("finds what the command line finds: $name", ({ file, want }) => {
    const bytes = Buffer.from(file, "base64");
    expect(transcript([bytes])).toEqual(want);
    expect(transcript([...bytes].map((byte) => Uint8Array.of(byte)))).toEqual(want);
  });

  it("only reports what is wrong if an archive is cut or changed anywhere", () => {
    for (const { file } of cases.filter(({ name }) => /zip|bundle/.test(name))) {
      const bytes = Buffer.from(file, "base64");
      for (let at = 0; at < bytes.length; at += 3) {
        expect(() => [transcript([bytes.subarray(0, at)]), transcript([bytes.with(at, bytes[at] ^ 0x55)])]).not.toThrow();
      }
    }
  });

  it("keeps characters and line ends whole across pieces", () => {
    const line = "a line with é and 😀";
    for (const encoding of ["utf8", "utf16le"] as const) {
      const [found] = transcript([gzipSync(Buffer.from(`${line}\r\n`.repeat(300_000), encoding))]);
      expect(found === `f: ${`${line}\n`.repeat(300_000)}`).toBe(true);
    }
  });

  it("skips YAML in a folder, but not if it was chosen by itself", () => {
    expect(transcript([Buffer.from("text")], "folder/a.yaml")).toEqual(["folder/a.yaml is ignored"]);
    expect(transcript([Buffer.from("text")], "a.yaml")).toEqual(["a.yaml: text"]);
  });

  it("refuses a gzip of zeros", () => {
    const bomb = new Array<Uint8Array>(1000).fill(gzipSync(new Uint8Array(8 << 20)));
    expect(transcript(bomb).at(-1)).toBe("refused: f unpacks to more than the limit of 800 times its size");
  });
});
