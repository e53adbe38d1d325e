/** Times as a script has them. */

export const secondMicros = 1_000_000;
/** From the roundest to the exact. */
export const unitsMicros: readonly number[] = [secondMicros, 100_000, 10_000, 1000, 100, 10, 1];

/** "0.3 s", "25 ms" or "1.234567 s". It never rounds. */
export function writeDuration(micros: number): string {
  const isShort = micros < secondMicros && micros % 100_000 !== 0;
  return isShort ? `${micros / 1000} ms` : `${micros / secondMicros} s`;
}

/** The roundest duration from min to max that is close to the wanted one, which is in that range. */
export function roundDuration(wanted: number, min: number, max: number): number {
  const near = unitsMicros.flatMap((unit) => {
    return [Math.floor(wanted / unit) * unit, Math.ceil(wanted / unit) * unit];
  });
  return near.find((micros) => micros >= min && micros <= max) ?? wanted;
}
