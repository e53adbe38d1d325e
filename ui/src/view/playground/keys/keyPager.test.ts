import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { encodeText, formatBytes } from "../../../model/state/bytes";
import { ReplySchema, type GetKeys, type Reply } from "../../../pb/sessionpb/v1/session_pb";
import { KeyPager } from "./keyPager.svelte";

/** A pager whose queries wait until the test answers them. */
function startPager() {
  const queries: { query: GetKeys; resolve: (reply: Reply | null) => void }[] = [];
  const pager = new KeyPager((query) => new Promise((resolve) => queries.push({ query, resolve })));
  const reply = async (answer: Reply | null): Promise<void> => {
    queries.shift()!.resolve(answer);
    await new Promise((resolve) => setImmediate(resolve));
  };
  const asked = (): string[] => queries.map(({ query }) => `${formatBytes(query.prefix)} from ${formatBytes(query.fromKey)}`);
  return { pager, reply, asked };
}

const pageBefore = (nextKey: string): Reply => create(ReplySchema, { result: { case: "keys", value: { nextKey: encodeText(nextKey) } } });

test("while one types, only the last prefix is asked for, and the answer to an older one is not shown", async () => {
  const { pager, reply, asked } = startPager();
  for (const prefix of ["c", "ci", "cit"]) pager.search(encodeText(prefix));
  expect(asked()).toEqual(['c from ""']);
  await reply(pageBefore("cz"));
  expect(pager.page).toBeNull();
  expect(asked()).toEqual(['cit from ""']);
  await reply(pageBefore(""));
  expect(pager.page).not.toBeNull();
  expect(pager.isReading).toBe(false);
});

test("Previous returns to where each page began, and a search to the first page", async () => {
  const { pager, reply, asked } = startPager();
  void pager.refresh();
  for (const nextKey of ["g", "p"]) {
    await reply(pageBefore(nextKey));
    pager.next();
  }
  await reply(pageBefore(""));
  pager.next();
  expect([pager.pageNumber, asked()]).toEqual([3, []]);
  pager.previous();
  expect(asked()).toEqual(['"" from g']);
  await reply(pageBefore("p"));
  pager.search(encodeText("a"));
  expect([pager.pageNumber, pager.page, asked()]).toEqual([1, null, ['a from ""']]);
});

test("a page that cannot be read again gives way to a sentence", async () => {
  const { pager, reply } = startPager();
  void pager.refresh();
  await reply(pageBefore("g"));
  void pager.refresh();
  await reply(null);
  expect([pager.page, pager.failure]).toEqual([null, "Nothing could be read. The cluster did not respond."]);
});
