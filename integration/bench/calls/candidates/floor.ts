/**
 * The least work that a call can do: TCP, msgpackr with its fastest settings, length-prefixed frames, one write per
 * turn of the event loop, and a table of pending calls. It has no names, errors or time-outs, and checks no input.
 */
import { openChannel, serveChannels } from "../../lib/channel.ts";
import { type Candidate, handle, type Order } from "../candidate.ts";

/** The pending calls, by number. */
interface Waiting {
  /** @returns the number of the call */
  add(resolve: (answer: number) => void): number;
  take(number: number): ((answer: number) => void) | undefined;
}

/** Pending calls in a map. Numbers are never reused, so a late answer cannot match another call. */
export const floor = floorCandidate(() => {
  const waiting = new Map<number, (answer: number) => void>();
  let numbers = 0;
  return {
    add(resolve) {
      waiting.set(++numbers, resolve);
      return numbers;
    },
    take(number) {
      const resolve = waiting.get(number);
      waiting.delete(number);
      return resolve;
    },
  };
});

/** Reuses a number as soon as its answer arrives. That is faster than any map, but rules out time-outs. */
export const lowerFloor = floorCandidate(() => {
  const waiting: (((answer: number) => void) | undefined)[] = [];
  const free: number[] = [];
  return {
    add(resolve) {
      const number = free.pop() ?? waiting.length;
      waiting[number] = resolve;
      return number;
    },
    take(number) {
      const resolve = waiting[number];
      waiting[number] = undefined;
      free.push(number);
      return resolve;
    },
  };
});

function floorCandidate(makeWaiting: () => Waiting): Candidate {
  return {
    serve: () =>
      serveChannels<[number, Order], [number, number]>(([number, order], channel) => {
        handle(order).then((answer) => channel.send([number, answer]));
      }),
    async connect(port) {
      const waiting = makeWaiting();
      const channel = await openChannel<[number, number], [number, Order]>(port, ([number, answer]) => {
        waiting.take(number)?.(answer);
      });
      return (order) => new Promise((resolve) => channel.send([waiting.add(resolve), order]));
    },
  };
}
