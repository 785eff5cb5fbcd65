import type { Broker, Processes } from "../lib/processes.ts";
import { median } from "../lib/statistics.ts";
import type * as Node from "./node.ts";

const NODE = new URL("node.ts", import.meta.url);

/** Starts one publisher and two subscribers, each in a process of its own. */
export async function startGroup(processes: Processes, candidate: Node.CandidateName, broker?: Broker) {
  const publisher = processes.fork<typeof Node>(NODE, { label: `${candidate}, publisher` });
  const address = await publisher.call.connect(candidate, broker?.address ?? "");
  /** @param delayMs how long it takes for each message */
  const addSubscriber = async (delayMs: number) => {
    const subscriber = processes.fork<typeof Node>(NODE, { label: `${candidate}, subscriber` });
    await subscriber.call.connect(candidate, address);
    await subscriber.call.subscribe(delayMs);
    return subscriber;
  };
  const fast = [await addSubscriber(0), await addSubscriber(0)];
  const run = async (ms: number, isSingle: boolean) => {
    await Promise.all(fast.map(({ call }) => call.begin(isSingle)));
    const published = await publisher.call.publish(ms, isSingle);
    const received = await Promise.all(fast.map(({ call }) => call.receiveAll(published)));
    return { messages: published.messages, received };
  };
  return {
    addSubscriber,

    /** Messages a second that both fast subscribers have received. */
    async rate(ms: number): Promise<number> {
      const { messages, received } = await run(ms, false);
      return messages / (Math.max(...received.map((each) => each.ms)) / 1_000);
    },

    /** The median time from publishing to receiving a single message, in microseconds. */
    async delayUs(ms: number): Promise<number> {
      const { received } = await run(ms, true);
      return median(received.flatMap(({ delaysUs }) => delaysUs));
    },
  };
}
