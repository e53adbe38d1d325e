import { fromJsonString } from "@bufbuild/protobuf";
import { expect, it } from "vitest";
import cases from "../../../../core/pb/sessionpb/v1/testdata/interesting.json";
import { EventSchema } from "../../pb/sessionpb/v1/event_pb";
import { isInteresting } from "./interestingEvents";

it.each(cases)("agrees with core that $event is interesting: $interesting", ({ interesting, event }) => {
  expect(isInteresting(fromJsonString(EventSchema, JSON.stringify(event)))).toBe(interesting);
});
