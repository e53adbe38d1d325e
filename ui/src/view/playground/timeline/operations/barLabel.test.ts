import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { afterEach, expect, test } from "vitest";
import { readCatalog } from "../../../../../tools/gettext/catalogs";
import { activate, english } from "../../../../i18n";
import { encodeText } from "../../../../model/state/bytes";
import type { Operation } from "../../../../model/state/state";
import { RaftCommandRequestSchema, RaftCommandResponseSchema } from "../../../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { countColumns } from "../../../widgets/fitText";
import { barLabel } from "./barLabel";

afterEach(() => activate(english));

function deletion(key: string, found: boolean): Operation {
  const request = create(RaftCommandRequestSchema, { requests: [{ request: { case: "delete", value: { key: encodeText(key) } } }] });
  const response: MessageInitShape<typeof RaftCommandResponseSchema> = { responses: [{ response: { case: "delete", value: { found } } }] };
  return { request, response: create(RaftCommandResponseSchema, response) } as Operation;
}

test("in every language, a bar leaves out a response that says only that the write succeeded", () => {
  const [plain, remarkable] = [deletion("a", true), deletion("a", false)];
  const labels = (): string[] => [plain, remarkable].map((operation) => barLabel(operation, 1000));
  expect(labels()).toEqual(["delete a", "delete a → ok, there was no such key"]);
  activate(readCatalog("en-XA"));
  expect(labels()).toEqual(["delete a", expect.stringMatching(/^delete a → [^a-z]+$/)]);
});

test("a label with wide characters is cut to its room", () => {
  expect(barLabel(deletion("京都大学图书馆", true), 140, (text) => 10 * countColumns(text))).toBe("delete 京都大…");
});
