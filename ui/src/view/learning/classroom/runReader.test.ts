import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { RunSchema } from "../../../pb/sessionpb/v1/run_pb";
import { encodeShareLink } from "../../../source/runs/shareLink";
import { RunReader } from "./runReader";

const linkAt = (micros: number): Promise<string> =>
  encodeShareLink(create(RunSchema, { config: { stores: 3 }, actions: [{ atMicros: BigInt(micros) }] }));

test("each link of the teacher is decoded once, and another run replaces them all", async () => {
  const links = await Promise.all([1, 2, 3, 4].map(linkAt));
  const reader = new RunReader();
  const first = (await reader.read(links.slice(0, 2)))!;
  const second = (await reader.read(links))!;
  expect(first.actions).toHaveLength(2);
  expect(second.actions.map((a) => a.atMicros)).toEqual([1n, 2n, 3n, 4n]);
  first.actions.forEach((action, i) => expect(second.actions[i]).toBe(action));
  expect((await reader.read(links.slice(0, 1)))!.actions).toEqual([first.actions[0]]);
  expect((await reader.read(links.slice(3)))!.actions).toEqual([second.actions[3]]);
  expect(await reader.read(["no link"])).toBeNull();
});
