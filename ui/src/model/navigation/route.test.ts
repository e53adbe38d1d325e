import { expect, test } from "vitest";
import { formatRoute, lessonRoute, ownRun, parseInside, parseRoute, withInside, type Route } from "./route";

const link: Route = { kind: "playground", link: "#run=Y2_Rg--YGBg" };
const figure8 = lessonRoute("12-figure-8", 3);

test.each<[string, Route]>([
  ["", ownRun],
  ["#run=Y2_Rg--YGBg", link],
  ["#learn", lessonRoute()],
  ["#learn/12-figure-8", lessonRoute("12-figure-8")],
  ["#learn/12-figure-8/4", figure8],
  ["#learn/Week%203%20(50%25%2C%20%231)/2", lessonRoute(encodeURIComponent("Week 3 (50%, #1)"), 1)],
  ["#learn/%E7%AC%AC%E4%B8%80%E8%AF%BE", lessonRoute(encodeURIComponent("第一课"))],
  ["#live", { kind: "live" }],
  ["#file/t5k2x9/3", { kind: "learn", name: "", step: 2, file: "t5k2x9" }],
  ["#logs", { kind: "logs" }],
  ["#recording/t5k2x9/2", { kind: "recording", file: "t5k2x9", cluster: 1 }],
  ["#teacher", { kind: "playground", link: "#teacher" }],
  ["#class", { kind: "class", over: ownRun }],
  ["#class/learn/12-figure-8/4", { kind: "class", over: figure8 }],
  ["#class/run=Y2_Rg--YGBg", { kind: "class", over: link }],
])("%s is the address of its route", (hash, route) => {
  expect(parseRoute(hash)).toEqual(route);
  expect(formatRoute(route)).toBe(hash);
  const inside = withInside(hash, 12);
  expect([parseRoute(inside), parseInside(inside), parseInside(`${inside}).`), parseInside(hash)]).toEqual([route, 12, 12, 0]);
});

test.each<[string, Route]>([
  ["#run=Y2_Rg--YGBg.", link],
  ["#run=Y2_Rg--YGBg)", link],
  ["#run=Y2_Rg--YGBg%E3%80%82", link],
  ["#run=Y2_Rg--YGBg%3E", link],
  ["#run=Y2_Rg--YGBg?utm_source=chat", link],
  ["#run=Y2_R%20g--Y%0D%0AGBg", link],
  ["#run=Y2_R%E2%80%8Bg--Y%C2%ADGBg", link],
  ["#run=Y2%5C_Rg%E2%80%94YGBg", link],
  ["#run%3DY2_Rg--YGBg", link],
  ["#run%253DY2_Rg--YGBg", link],
  ["##run=Y2_Rg--YGBg%", link],
  ["#run%3DY2_R%20g--YGBg%", link],
  ["#learn/12-figure-8/4).", figure8],
  ["#learn%2F12-figure-8%2F4", figure8],
  ["#learn%252F12-figure-8%252F4", figure8],
  ["#/Learn/12-figure-8/4/", figure8],
  ["#learn.", lessonRoute()],
  ["#learn/", lessonRoute()],
  ["#live,", { kind: "live" }],
  ["#class%3DCJ%20DTH", { kind: "join", code: "CJDTH" }],
  ["#/class", { kind: "class", over: ownRun }],
  ["#class/class", { kind: "class", over: { kind: "class", over: ownRun } }],
  ["#", ownRun],
  ["#.", ownRun],
  ["#lesson/3", { kind: "unknown", text: "lesson/3" }],
])("%s, as it was passed on, leads to its place", (hash, route) => {
  expect(parseRoute(hash)).toEqual(route);
});
