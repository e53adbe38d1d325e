import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "vitest";
import { PastSchema, SentenceSchema } from "../../pb/journalpb/v1/past_pb";
import { applyHistory, findExplainingEntry, searchEntries, wordSentences } from "./knownHistory";

describe("the history", () => {
  const entry = (id: bigint, text: string) => ({ id, sentences: [{ text }] });

  it("keeps the entries that a frame does not repeat, and drops those that it no longer names", () => {
    const first = applyHistory(
      null,
      create(PastSchema, { entryIds: [1n, 2n, 3n], entries: [entry(1n, "a"), entry(2n, "b"), entry(3n, "c")] }),
    );
    const next = applyHistory(
      first,
      create(PastSchema, { entryIds: [4n, 2n, 3n], entries: [entry(3n, "c, ended"), entry(4n, "earlier")] }),
    );
    expect(next.entries.map(({ sentences }) => sentences[0].text)).toEqual(["earlier", "b", "c, ended"]);
  });

  it("words a time in the user's zone, with its date only on another day", () => {
    const back = new Date(2026, 11, 29, 3, 14, 40);
    const text = `S1 came back at ${back.toISOString().replace(".000", "")}`;
    const sentences = [create(SentenceSchema, { text, timeMicros: BigInt(back.getTime() * 1000) })];
    expect(wordSentences(sentences, new Date(2026, 11, 29, 3, 12).getTime() * 1000)).toBe("S1 came back at 03:14:40.");
    expect(wordSentences(sentences, new Date(2026, 11, 28, 23, 59).getTime() * 1000)).toBe("S1 came back at 2026-12-29 03:14:40.");
  });

  it("leaves a key alone that looks like a time", () => {
    const text = 'Region 1 was split at "2026-12-29T03:14:40Z"';
    expect(wordSentences([create(SentenceSchema, { text })], 0)).toBe(`${text}.`);
  });

  it("is searched in the words that the user reads", () => {
    const back = new Date(2026, 11, 29, 3, 14, 40);
    const timeMicros = BigInt(back.getTime() * 1000);
    const sentences = [{ text: "S1 stopped answering" }, { text: `S1 came back at ${back.toISOString().replace(".000", "")}`, timeMicros }];
    const { entries } = create(PastSchema, { entries: [{ id: 1n, timeMicros, sentences }, entry(2n, "S2 was elected")] });
    const search = (text: string) => searchEntries(entries, text).map(({ id }) => id);
    expect(search("s2 WAS")).toEqual([2n]);
    expect(search("answering. S1 came back at 03:14:40.")).toEqual([1n]);
    expect(search("S3")).toEqual([]);
  });

  it("explains a store that is down by its outage, and one that is up by the election of that time", () => {
    const entries = [
      { id: 1n, timeMicros: 10n },
      { id: 2n, timeMicros: 20n, storeIds: [1n] },
    ];
    const leaderships = [
      { timeMicros: 11n, replay: { entryId: 1n, regionId: 7n } },
      { timeMicros: 22n, replay: { entryId: 2n, regionId: 7n } },
    ];
    const known = applyHistory(null, create(PastSchema, { entryIds: [1n, 2n], entries, leaderships }));
    expect(findExplainingEntry(known, 1, false, 30)?.id).toBe(2n);
    expect(findExplainingEntry(known, 3, false, 30)).toBeUndefined();
    expect(findExplainingEntry(known, 3, true, 15)?.replay).toMatchObject({ entryId: 1n, regionId: 7n });
    expect(findExplainingEntry(known, 3, true, 5)).toBeUndefined();
  });
});
