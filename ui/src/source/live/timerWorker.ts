/** The worker's side of steadyTimer.ts: returns each ID after its time. */
self.onmessage = ({ data: [id, millis] }: MessageEvent<[number, number]>) => setTimeout(() => self.postMessage(id), millis);
