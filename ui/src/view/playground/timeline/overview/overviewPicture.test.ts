import { expect, test } from "vitest";
import type { LoggedEvent } from "../../../../model/eventLog/eventLog";
import { drawOverview, type OverviewPicture } from "./overviewPicture";
import type { Leadership, OverviewScene } from "./overviewScene";

/** One pixel is one microsecond. */
function draw(leaderships: readonly Leadership[], slots: OverviewScene["slots"] = new Map()): OverviewPicture {
  const frame = { width: 1000, height: 32, left: 0, right: 0, top: 0, bottom: 0 };
  return drawOverview(
    { window: { fromMicros: 0, toMicros: 1000 }, leaderships, slots, requestsMax: 4 },
    frame,
    1,
    (text) => text.length * 7,
  );
}

const pathsIn = ({ paths }: OverviewPicture, colour: string): string[] => paths.filter((p) => p.colour === colour).map((p) => p.d);

test("a leader that does not know of a newer term keeps only the lower part of the band", () => {
  const picture = draw([
    { storeId: 1, term: 1, fromMicros: 100, toMicros: 300 },
    { storeId: 2, term: 2, fromMicros: 140, toMicros: 500 },
  ]);
  expect(pathsIn(picture, "store-1")).toEqual(["M100 7h40v15h-40z", "M100 7h2v15h-2zM140 18.25h160v3.75h-160z"]);
  expect(pathsIn(picture, "store-2")).toEqual(["M140 7h360v15h-360z", "M140 7h2v15h-2z"]);
  expect(picture.labels.map(({ text, x }) => [text, x])).toEqual([
    ["S2, term 2", 146],
    ["S1", 106],
  ]);
});

test("failed requests and faults are red, in front of all requests", () => {
  const picture = draw([], new Map([[10, { requests: 4, failed: 2, faults: [{} as LoggedEvent], violations: [] }]]));
  expect(picture.paths.slice(-2).map(({ colour, d }) => [colour, d])).toEqual([
    ["faint", "M30 24h2.5v8h-2.5z"],
    ["bad", "M30 28h2.5v4h-2.5zM30 0h2v5h-2z"],
  ]);
});

test("a thousand terms need no more elements than one for each store", () => {
  const terms = (count: number): Leadership[] =>
    Array.from({ length: count }, (_, i) => ({ storeId: (i % 5) + 1, term: i + 1, fromMicros: i, toMicros: i + 1 }));
  expect(draw(terms(1000)).paths).toHaveLength(draw(terms(5)).paths.length);
  expect(draw(terms(1000)).labels).toEqual([]);
});
