import { afterEach, expect, test } from "vitest";
import { readCatalog } from "../../../../tools/gettext/catalogs";
import { activate, english } from "../../../i18n";
import { wordName } from "./friendlyName";

afterEach(() => activate(english));

test("only the names that the server makes are translated", () => {
  expect(wordName("calm otter")).toBe("calm otter");
  activate(readCatalog("en-XA"));
  expect(wordName("calm otter")).not.toMatch(/[a-z]/);
  for (const typed of ["", "Ada", "calm", "calm Ada", "otter calm", "calm otter 2"]) expect(wordName(typed)).toBe(typed);
});
