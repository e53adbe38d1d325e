import "fake-indexeddb/auto";
import { expect, test } from "vitest";
import { StoreDisk, type StoredPairs } from "./storeDisk";

const bytes = (text: string) => new TextEncoder().encode(text);
const text = (buffer: Uint8Array) => new TextDecoder().decode(buffer);
const list = ({ keys, values }: StoredPairs) => keys.map((key, i) => `${text(key)}=${text(values[i])}`).join(" ");

test("a disk keeps what was written", async () => {
  const disk = await StoreDisk.open("kept");
  expect(await disk.startedMillis()).toBe(0);
  expect(list(await disk.claim(1))).toBe("");
  expect(await disk.startedMillis()).not.toBe(0);
  await disk.write(["a", "b", "c", "d", "e"].map((key) => [bytes(key), bytes(key.toUpperCase())] as const));
  await disk.write([[bytes("a")], [bytes("b"), null, bytes("d")], [bytes("e"), bytes("new")], [bytes("f"), bytes("")]]);
  disk.close();
  const again = await StoreDisk.open("kept");
  expect(list(await again.read())).toBe("d=D e=new f=");
  expect(list(await again.claim(2))).toBe("d=D e=new f=");
  await again.write([[bytes(""), null, bytes("z")]]);
  expect(list(await again.read())).toBe("");
});

test("only the newest start of a store can write", async () => {
  const [frozen, newest] = [await StoreDisk.open("fenced"), await StoreDisk.open("fenced")];
  await frozen.claim(1);
  await frozen.write([[bytes("a"), bytes("1")]]);
  expect(list(await newest.claim(2))).toBe("a=1");
  await expect(frozen.write([[bytes("a"), bytes("2")]])).rejects.toThrow("another tab");
  for (const start of [1, 2]) await expect(frozen.claim(start)).rejects.toThrow("another tab");
  await newest.write([[bytes("b"), bytes("2")]]);
  expect(list(await frozen.read())).toBe("a=1 b=2");
});
