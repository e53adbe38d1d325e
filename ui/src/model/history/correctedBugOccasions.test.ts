import { create } from "@bufbuild/protobuf";
import { expect, test } from "vitest";
import { StatusSchema } from "../../pb/sessionpb/v1/session_pb";
import type { Operation } from "../state/state";
import { CorrectedBugOccasions } from "./correctedBugOccasions";

const failed = (endedMicros: number, workloadClient = 0): Operation =>
  ({ endedMicros, workloadClient, response: { header: { error: {} } } }) as Operation;

test("the core is asked once after opening, after the saved actions, and after each failed command of the user", () => {
  const occasions = new CorrectedBugOccasions();
  const asks = (actionsAhead: number, ...operations: Operation[]): boolean =>
    occasions.take(create(StatusSchema, { actionsAhead }), operations);
  expect(occasions.take(create(StatusSchema, { work: {} }), []), "while it opens").toBe(false);
  expect(asks(2), "opened").toBe(true);
  expect(asks(1, failed(5)), "a saved command fails").toBe(false);
  expect(asks(0, failed(5)), "all actions are played").toBe(true);
  expect(asks(0, failed(5), failed(6, 1)), "a workload fails").toBe(false);
  expect(asks(0, failed(7)), "the user's command fails").toBe(true);
  expect([asks(2), asks(0, failed(7))], "back and forth").toEqual([false, false]);
});
