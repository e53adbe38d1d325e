/** What Forward and Back move through: the moments of a run, or the steps of a lesson. */
export interface Deck {
  /** The picture is on its way. A press of Forward takes it there at once. */
  readonly isMoving: boolean;
  forward(): Promise<void>;
  back(): Promise<void>;
}
