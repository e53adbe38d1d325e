import { readFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { describe, expect, it } from "vitest";
import { describeProblem } from "./fileProblem";
import { readSavedFile, runText } from "./savedFile";

interface Case {
  name: string;
  file?: string;
  repeat?: { text: string; times: number }[];
  kind?: string;
  problem?: string;
}

const { run, recording, cases } = JSON.parse(
  readFileSync(new URL("../../../../internal/files/input/testdata/cases.json", import.meta.url), "utf8"),
) as { run: string; recording: string; cases: Case[] };

async function open({ file = "", repeat = [] }: Case): Promise<{ kind: string; content: unknown }> {
  const blob = new Blob([Buffer.from(file, "base64"), ...repeat.map(({ text, times }) => text.repeat(times))]);
  const { kind, problem, content } = await readSavedFile(blob, ["run", "recording"]);
  if (problem) throw new Error(describeProblem("It", problem));
  if (kind === "run") return { kind, content: JSON.parse(runText(content)) as unknown };
  return { kind, content: Buffer.from(content).toString("base64") };
}

describe("a saved file", () => {
  it.each(cases.filter((c) => !c.problem))("is read as on the command line: $name", async (c) => {
    const content = c.kind === "run" ? (JSON.parse(run) as unknown) : c.kind === "recording" ? recording : "";
    expect(await open(c)).toEqual({ kind: c.kind, content });
  });

  it.each(cases.filter((c) => c.problem))("is refused as on the command line: $name", async (c) => {
    await expect(open(c)).rejects.toThrow(c.problem);
  });

  it("is unpacked no further than its beginning if it is a log", async () => {
    const packed = gzipSync('{"level":"info"}\n'.repeat(100_000));
    const withoutEnd = new Blob([packed.subarray(0, -100)]);
    expect(await readSavedFile(withoutEnd, ["run", "recording"])).toMatchObject({ kind: "unknown", problem: null });
  });
});
