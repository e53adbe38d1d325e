import { mount, unmount } from "svelte";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { readCatalog } from "../../../tools/gettext/catalogs";
import { settle, switchLanguage, textOf } from "../../../tools/testing/page";
import { english } from "../../i18n";
import { extensions } from "../session/extensions";
import { notices } from "../session/notices.svelte";
import { classroom } from "./classroom.svelte";
import ClassView, { ClassNotices } from "./ClassView.svelte";
import type { Position, Shown } from "./news";
import { pageVersion, versionNotice, withNoticeForEarlierPages, withoutNoticeForEarlierPages } from "./versions";

let views: object[];
beforeEach(() => {
  views = [ClassView, ClassNotices].map((view) => mount(view, { target: document.body }));
});
afterEach(async () => {
  classroom.leave();
  await settle();
  for (const view of views) await unmount(view);
  await switchLanguage(english);
});

test.each<[string, boolean, Shown | null]>([
  ["has shown nothing", false, null],
  ["has the same version", false, { live: true, pageVersion }],
  ["has another version", true, { live: true, pageVersion: "9.0.0" }],
  ["has a page of 0.2", true, { live: true }],
])("a student whose teacher %s is told of a difference: %s", async (_, isTold, shown) => {
  Object.assign(classroom, { role: "student", connected: true, shown });
  await settle();
  expect(textOf().includes(versionNotice())).toBe(isTold);
});

test("a teacher's page sends its own version with what it shows", () => {
  const send = vi.spyOn(classroom, "send");
  classroom.show({ run: "#run=old" });
  expect(send).toHaveBeenCalledWith({ shown: { run: "#run=old", pageVersion } });
  send.mockRestore();
});

test.each([undefined, { note: "" }, { note: "Look at S1" }])("only a page of 0.2 can get the notice for the caption %j", (captioned) => {
  const position: Position = { micros: 1, seq: 2, playing: false, speed: 3, captioned };
  const received = JSON.parse(JSON.stringify(withNoticeForEarlierPages(position))) as Position;
  expect(received.captioned?.note).toBe(captioned?.note || versionNotice());
  expect(withoutNoticeForEarlierPages(received)).toEqual(position);
});

test("the notice of a locked class goes with the lock, also in another language", async () => {
  const { rules } = classroom;
  Object.assign(classroom, { role: "student", connected: true, shown: { pageVersion } });
  classroom.rules = { ...rules, locked: true };
  await settle();
  expect(extensions.isHeld()).toBe(true);
  const notice = notices.current!;
  await switchLanguage(readCatalog("zh-CN"));
  expect(notices.all).toContain(notice);
  expect(notice.sentence).toContain("老师");
  classroom.rules = rules;
  await settle();
  expect(notices.all).not.toContain(notice);
});
