import { randomBytes } from "node:crypto";
import { deflateRawSync } from "node:zlib";
import { create, equals, toBinary } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { crashStore } from "../../model/actions/builders";
import { RunSchema } from "../../pb/sessionpb/v1/run_pb";
import { encodeShareLink, decodeShareLink, linkLengthMax, offeredLink } from "./shareLink";

const run = create(RunSchema, {
  version: "1",
  config: { seed: 2n ** 63n + 5n, stores: 5, network: { latencyMicros: 20_000n } },
  actions: [crashStore(3)],
  steps: 77n,
  nowMicros: 123_456n,
});

test("a run survives encoding and decoding of its link unchanged", async () => {
  const hash = await encodeShareLink(run);
  expect(hash).toMatch(/^#run=[A-Za-z0-9_-]+$/);
  expect(equals(RunSchema, (await decodeShareLink(hash))!, run)).toBe(true);
});

test("a hash without a run decodes to null", async () => {
  expect(await decodeShareLink("")).toBeNull();
  expect(await decodeShareLink("#other")).toBeNull();
});

test("a link truncated at any point is rejected with a sentence", async () => {
  const hash = await encodeShareLink(run);
  for (let length = "#run=".length; length < hash.length; length += 7) {
    await expect(decodeShareLink(hash.slice(0, length))).rejects.toThrow("starts the default run");
  }
});

test("a link opens with the next word of a message stuck to it", async () => {
  const run = create(RunSchema, { config: { seed: 7n, stores: 5 } });
  for (const added of ["_", "--", "see", "here", "Thanks"]) expect(await decodeShareLink((await encodeShareLink(run)) + added), added).toEqual(run);
});

test("a damaged link is rejected with a sentence", async () => {
  const hash = await encodeShareLink(run);
  await expect(decodeShareLink(hash.replace(/.{4}$/, "!!!!"))).rejects.toThrow("The link is incomplete or damaged, so the page starts the default run. Ask for the complete link.");
  await expect(decodeShareLink(`#run=${"A".repeat(64)}`)).rejects.toThrow("starts the default run");
});

test("a link with several of the largest values opens", async () => {
  const large = { ...run, version: "0".repeat(5 << 20) };
  expect((await decodeShareLink(await encodeShareLink(large)))?.version.length).toBe(5 << 20);
});

test("a link past a limit is rejected with the limit", async () => {
  const linkOf = (bytes: Buffer) => `#run=${deflateRawSync(bytes, { level: 1 }).toString("base64url")}`;
  const emptyAction = Buffer.from(toBinary(RunSchema, create(RunSchema, { actions: [{}] })));
  await expect(decodeShareLink(linkOf(Buffer.alloc(4_000_000, emptyAction)))).rejects.toThrow("limit of 1,500,000 values");
  await expect(decodeShareLink(linkOf(Buffer.alloc(129 << 20)))).rejects.toThrow("limit of 128 MiB");
});

test("a link is offered only if its whole address is within the limit", async () => {
  const hash = "#".padEnd(linkLengthMax - 10, "x");
  expect(await offeredLink(Promise.resolve(hash), (own) => `http://ab/${own}`)).toHaveLength(linkLengthMax);
  expect(await offeredLink(Promise.resolve(hash), (own) => `http://abc/${own}`)).toBe("");
});

test("a link that is too long to be offered still opens", async () => {
  const large = { ...run, version: randomBytes(3_000_000).toString("base64") };
  const hash = encodeShareLink(large);
  expect(await offeredLink(hash, String)).toBe("");
  expect((await decodeShareLink(await hash))?.version === large.version).toBe(true);
});
