import { topic } from "@rollcall/topics";
import { startNode } from "../../lib/start-node.ts";
import { type Candidate, CHANNEL, type Message } from "../candidate.ts";

/** A topic, with default settings. */
export const candidate: Candidate = {
  async connect(address) {
    const system = await startNode(address === "" ? [] : [address]);
    const messages = topic<Message>(system, CHANNEL);
    let last: Promise<unknown> = Promise.resolve();
    let waiting: Message | undefined;
    return {
      address: system.cluster.self.address,
      async subscribe(onMessage) {
        const subscription = messages.subscribe();
        void (async () => {
          for await (const event of subscription) {
            // Only the slow subscriber gets gaps.
            const work = event.kind === "message" ? onMessage(event.value) : undefined;
            if (work !== undefined) await work;
          }
        })();
        await subscription.ready;
      },
      publish: (message) => {
        if (waiting !== undefined) void messages.publish(waiting);
        waiting = message;
      },
      flush: () => {
        if (waiting !== undefined) last = messages.publish(waiting, { confirmed: true });
        waiting = undefined;
        return last;
      },
    };
  },
};
