import type { LoadFigures } from "../reports.js";

/** A node whose timers are later than this may be taken for dead. */
export const SLOW_MS = 250;
/** How long a block of the event loop is reported, in milliseconds. */
export const BLOCKS_MS = 20_000;
/** Blocks are a problem if they take this long beside the longest one, which may be the start of the program. */
const FURTHER_BLOCKS_MS = 1_500;
/** A call needs several turns of the event loop, so turns of this length are a problem. In milliseconds. */
const LONG_TURN_MS = 100;
const BUSY_SHARE = 0.9;
/** From this share on, V8 ends a process whose garbage collections free too little. */
const HEAP_SHARE = 0.8;

/** Whether the event loop hardly rests. That alone is no problem. */
export function isBusy({ eventLoop }: LoadFigures): boolean {
  return (eventLoop?.utilization ?? 0) >= BUSY_SHARE;
}

export function isLoopSlow(load: LoadFigures): boolean {
  const { blocks, eventLoop } = load;
  return (
    blocks.totalMs - blocks.maxMs >= FURTHER_BLOCKS_MS || (isBusy(load) && (eventLoop?.turnMs ?? 0) >= LONG_TURN_MS)
  );
}

export function isHeapFull({ heap }: LoadFigures): boolean {
  return heap !== undefined && heap.usedBytes >= HEAP_SHARE * heap.limitBytes;
}

export function isStrained(load: LoadFigures): boolean {
  return isLoopSlow(load) || isHeapFull(load);
}
