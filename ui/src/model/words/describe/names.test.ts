import { afterEach, describe, expect, it } from "vitest";
import { readCatalog } from "../../../../tools/gettext/catalogs";
import { activate, english } from "../../../i18n";
import type { Store } from "../../state/state";
import { nameStores, shortStoreName, storeName } from "./names";

function name(...names: string[]): void {
  nameStores(names.map((name, i) => ({ id: i + 1, name }) as Store));
}

describe("names of stores", () => {
  afterEach(() => name("", ""));

  it.each([
    [["", ""], ["S1", "S2"]],
    [["m1", "m2"], ["m1", "m2"]],
    [["ip-10-0-1-23.ec2.internal", "ip-10-0-2-7.ec2.internal"], ["…0-0-1-23", "…10-0-2-7"]],
    [["etcd-eu-1", "10.0.0.12"], ["etcd-eu-1", "10.0.0.12"]],
    [["control-plane-1", "238d4100ce51272a"], ["…-plane-1", "…ce51272a"]],
  ])("%j are %j where there is little room", (names, short) => {
    name(...names);
    expect([1, 2].map(shortStoreName)).toEqual(short);
    expect(storeName(1)).toBe(names[0] || "S1");
  });

  it("are translated only if they describe a member without a name", ({ onTestFinished }) => {
    onTestFinished(() => activate(english));
    activate(readCatalog("en-XA"));
    name("the member", "peer 5", "one", "m1 (a1b2)");
    expect([1, 2].map(storeName).join()).not.toMatch(/[a-z]/);
    expect([3, 4].map(storeName)).toEqual(["one", "m1 (a1b2)"]);
  });
});
