/** Times of real stores, which are counted from 1970, as the user reads them today. */
import { formatMoment } from "../../model/words/format";

export const todayMicros = (): number => Date.now() * 1000;

/** "16:52:12", with its date unless it is today. */
export const formatTimeOfDay = (micros: number): string => formatMoment(micros, todayMicros());
