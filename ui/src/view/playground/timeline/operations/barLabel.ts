/** The label of a bar: the request and its response, as far as there is room. */
import { shorten } from "../../../../model/state/bytes";
import { formatRequest } from "../../../../model/state/requests";
import { describeResponse } from "../../../../model/words/describe";
import type { Operation } from "../../../../model/state/state";
import type { RaftCommandResponse } from "../../../../pb/raftcmdpb/v1/raftcmdpb_pb";
import { cacheTexts } from "../../../widgets/cacheTexts";
import { fitText } from "../../../widgets/fitText";

interface OperationTexts {
  readonly request: string;
  readonly response: string;
}

const charactersMax = 64;
/** An operation is replaced when its response arrives, so its text is never outdated. */
const operationTexts = cacheTexts((operation: Operation): OperationTexts => {
  const { request, response } = operation;
  return { request: shorten(formatRequest(request), charactersMax), response: response && !isPlainSuccess(response) ? shorten(describeResponse(response).text, charactersMax) : "" };
});

/** Writes that were applied, which the bar's shape already shows. */
function isPlainSuccess({ header, compareFailed, status, admin, responses }: RaftCommandResponse): boolean {
  if (header?.error || header?.repeatedResponse || compareFailed || status || admin) return false;
  return responses.every(({ response }) => response.case === "put" || (response.case === "delete" && response.value.found));
}

/** "get x → 3", "put x 3", "get x"; empty if there is no room. */
export function barLabel(operation: Operation, room: number, widthOf: (text: string) => number = (text) => text.length * 7.2): string {
  if (room < 18) return "";
  const { request, response } = operationTexts(operation);
  if (response) {
    const both = `${request} → ${response}`;
    if (widthOf(both) <= room) return both;
  }
  if (widthOf(request) <= room) return request;
  const cut = fitText(request, room, widthOf);
  return cut.length > 3 ? cut : "";
}
