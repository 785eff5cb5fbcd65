/** The floor: the same messages over one bare TCP connection, without names, errors, time-outs or membership. */
import type { Order } from "../calls/candidate.ts";
import { openChannel, serveChannels } from "../lib/channel.ts";
import type { LoadNode } from "./candidate.ts";
import { handle } from "./work.ts";

type Request = [number: number, actor: number, order: Order, document: Uint8Array | undefined];
type Answer = [number: number, answer: number];

export const node: LoadNode = {
  losses: [],
  async serve(scenario) {
    /** The last call of each actor that waits during calls. The next one begins after it. */
    const last = new Map<number, Promise<number>>();
    const place = (actor: number, order: Order): Promise<number> => {
      if (scenario.waitMs === 0) return handle(scenario, order);
      const answer = (last.get(actor) ?? Promise.resolve(0)).then(() => handle(scenario, order));
      last.set(actor, answer);
      return answer;
    };
    return serveChannels<Request, Answer>(([number, actor, order], channel) => {
      void place(actor, order).then((answer) => channel.send([number, answer]));
    });
  },
  async connect(_scenario, port) {
    const waiting = new Map<number, (answer: number) => void>();
    let numbers = 0;
    const channel = await openChannel<Answer, Request>(port, ([number, answer]) => {
      waiting.get(number)?.(answer);
      waiting.delete(number);
    });
    return (actor, order, document) =>
      new Promise((resolve) => {
        waiting.set(++numbers, resolve);
        channel.send([numbers, actor, order, document]);
      });
  },
};
