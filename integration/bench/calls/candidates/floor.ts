/**
 * The least work that a call can do: TLS, msgpackr with its fastest settings, length-prefixed frames, one write per
 * turn of the event loop, and a table of pending calls. It has no names, errors or time-outs, and checks no input.
 */
import { openChannel, serveChannels } from "../../lib/channel.ts";
import { type Candidate, handle, type Order } from "../candidate.ts";

export const floor: Candidate = {
  serve: () =>
    serveChannels<[number, Order], [number, number]>(([number, order], channel) => {
      void handle(order).then((answer) => channel.send([number, answer]));
    }),
  async connect(port) {
    const waiting = new Map<number, (answer: number) => void>();
    // Numbers are never reused, so a late answer cannot match another call.
    let numbers = 0;
    const channel = await openChannel<[number, number], [number, Order]>(port, ([number, answer]) => {
      const resolve = waiting.get(number);
      waiting.delete(number);
      resolve?.(answer);
    });
    return (order) =>
      new Promise((resolve) => {
        waiting.set(++numbers, resolve);
        channel.send([numbers, order]);
      });
  },
};
