import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { storeDeviceKey } from "../../../source/tabs";
import { Memberships, type Membership } from "./membership";

function newStorage(): Storage {
  const items = new Map<string, string>();
  return {
    get length() {
      return items.size;
    },
    key: (i) => [...items.keys()][i] ?? null,
    getItem: (key) => items.get(key) ?? null,
    setItem: (key, value) => void items.set(key, value),
    removeItem: (key) => void items.delete(key),
    clear: () => items.clear(),
  };
}

/** A closed tab has released its claim. */
class Tab extends Memberships {
  readonly storage: Storage;
  readonly replaced: () => void;

  constructor(member?: Membership, storage: Storage = newStorage(), replaced: () => void = vi.fn()) {
    super(replaced, () => storage, new Map());
    this.storage = storage;
    this.replaced = replaced;
    tabs.push(this);
    if (member) this.save(member);
  }
}

let tabs: Tab[] = [];
const code = "CJDTH";
const student = (letter: string): Membership => ({ role: "student", code, secret: "", device: letter.repeat(64) });
const teacher: Membership = { role: "teacher", code, secret: "secret", device: "", isRemembered: true };

beforeEach(() => void vi.stubGlobal("localStorage", newStorage()));

afterEach(() => {
  for (const tab of tabs) tab.release();
  tabs = [];
  vi.unstubAllGlobals();
});

describe("a new tab", () => {
  it("becomes the student whose tab was closed, with its name and store, and none whose tab is open", async () => {
    const closed = new Tab();
    closed.storage.setItem(storeDeviceKey, "its store");
    closed.save({ ...student("a"), ownName: "Ada" });
    closed.release();
    new Tab(student("b"));
    const tab = new Tab();
    expect(await tab.findStudent("OTHER", "")).toBeNull();
    const found = await tab.findStudent(code, "");
    expect(found).toMatchObject({ ...student("a"), ownName: "Ada" });
    tab.continueAs(found!);
    expect(tab.storage.getItem(storeDeviceKey)).toBe("its store");
    expect(await new Tab().findStudent(code, "")).toBeNull();
  });

  it("returns by itself to the class of a closed tab, unless the student has left it or teaches it", async () => {
    const [first, tab] = [new Tab(student("a")), new Tab()];
    expect(await tab.closedStudent()).toBeNull();
    first.release();
    expect(await tab.closedStudent()).toMatchObject(student("a"));
    expect(await new Tab({ ...teacher, isRemembered: false }).closedStudent()).toBeNull();
    first.markLeft(code);
    expect(await tab.closedStudent()).toBeNull();
    expect(await tab.findStudent(code, "")).toMatchObject(student("a"));
  });

  it("is another student than a tab that opens at the same time", async () => {
    for (const letter of "ab") new Tab(student(letter)).release();
    const found = await Promise.all([new Tab(), new Tab()].map((tab) => tab.findStudent(code, "")));
    expect(found.map((member) => member?.device[0]).sort()).toEqual(["a", "b"]);
  });

  it("gives way to the tab of which it is a duplicate", async () => {
    const [original, duplicate] = [new Tab(student("a")), new Tab()];
    duplicate.continueAs(student("a"));
    await vi.waitUntil(() => vi.mocked(duplicate.replaced).mock.calls.length > 0, 60_000);
    expect(original.replaced).not.toHaveBeenCalled();
  });

  it("finds a teacher's class only between the end of its tab and its own end", async () => {
    const [first, tab] = [new Tab(teacher), new Tab()];
    expect(await tab.closedClass()).toBeNull();
    first.release();
    expect(await tab.closedClass()).toMatchObject(teacher);
    tab.forget(code);
    expect(await tab.closedClass()).toBeNull();
  });

  it("gets nothing of a teacher who is not remembered, even with the storage of the closed tab", async () => {
    const first = new Tab(teacher);
    first.save({ ...teacher, isRemembered: false });
    expect(first.load()).toMatchObject({ code, secret: "secret" });
    first.release();
    const reopened = new Tab(undefined, first.storage);
    expect(reopened.load()).toMatchObject({ code, secret: "" });
    expect(await reopened.closedClass()).toBeNull();
    expect(localStorage.length).toBe(0);
  });

  it("deletes what is old or damaged", async () => {
    localStorage.setItem("raftplay.class.OLD", JSON.stringify({ ...teacher, savedMillis: 1 }));
    localStorage.setItem("raftplay.class.DAMAGED", "{");
    expect(await new Tab().closedClass()).toBeNull();
    expect(localStorage.length).toBe(0);
  });
});

it("keeps the device that version 0.2 has saved in a tab", async () => {
  const tab = new Tab();
  tab.storage.setItem("raftplay.class", JSON.stringify({ ...student("a"), clusters: null }));
  expect(await tab.findStudent(code, tab.load()!.device)).toMatchObject(student("a"));
});
