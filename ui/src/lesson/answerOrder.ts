import type { Question } from "./lesson";

/** The indexes of the answers as they are shown: not in the author's order, but the same for everybody, so that a class can vote by letter. */
export function answerOrder({ text, answers }: Question): readonly number[] {
  let state = [...text].reduce((hash, c) => (Math.imul(hash, 31) + c.charCodeAt(0)) | 0, 7) >>> 0;
  const order = answers.map((_, index) => index);
  for (let i = order.length - 1; i > 0; i--) {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    const j = Math.floor((state / 2 ** 32) * (i + 1));
    [order[i], order[j]] = [order[j], order[i]];
  }
  return order;
}
