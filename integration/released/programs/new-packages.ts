import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { type EntityHooks, entities } from "@rollcall/entities";
import { managementServer, type NodesReport } from "@rollcall/management";
import { schedule } from "@rollcall/schedule";
import { rollcallAdapter } from "@rollcall/socket.io";
import { topic } from "@rollcall/topics";
import { Server } from "socket.io";

class Counter extends DistributedActor.with("last", "next") implements EntityHooks<number> {
  #last = 0;

  last(): number {
    return this.#last;
  }

  next(): number {
    return ++this.#last;
  }

  onActivate(last = 0): void {
    this.#last = last;
  }

  onPassivate(): number {
    return this.#last;
  }
}

/** Uses the packages that the first release does not have. @returns what a test can ask */
export function newPackages(system: ClusterSystem) {
  const { address } = system.cluster.self;
  const counters = entities(system).host("counter", Counter);

  const news = topic<string>(system, "news");
  const subscription = news.subscribe();
  const heard: string[] = [];
  void (async () => {
    for await (const event of subscription) heard.push(event.kind === "message" ? event.value : "a gap");
  })();

  const waiting: ((time: number) => void)[] = [];
  schedule(system, "every-second", "* * * * * *", ({ scheduledAt }) => {
    for (const resolve of waiting.splice(0)) resolve(scheduledAt.getTime());
  });

  const io = new Server();
  io.adapter(rollcallAdapter(system));
  io.on("address", (answer: (address: string) => void) => answer(address));
  io.on("echo", (text: string, answer: (text: string) => void) => answer(text));

  let management: ReturnType<typeof managementServer> | undefined;

  return {
    /** The last number of each of these entities. */
    last: (keys: readonly string[]) => Promise.all(keys.map((key) => counters.get(key).last())),
    /** Counts each of these entities up. */
    count: (keys: readonly string[]) => Promise.all(keys.map((key) => counters.get(key).next())),
    /** Only for current nodes: hosts entities whose store is away. */
    hostStored(): void {
      const away = () => Promise.reject(new Error("the database is away"));
      const options: object = { store: { name: "away", claim: away, commit: away, due: async () => [], keys: away } };
      entities(system).host("stored", { actor: Counter, ...options });
    },
    /** The codes and the message of a call to one of them. */
    callStored: () =>
      entities(system)
        .proxy("stored", Counter)
        .get("a")
        .next()
        .catch(({ code, message, remote }) => [code, remote?.code, /the database is away/.test(message)]),
    /** Sends a text to all subscribers. @returns the number of nodes that have received it */
    async publish(text: string): Promise<number> {
      await subscription.ready;
      return (await news.publish(text, { confirmed: true })).nodes;
    },
    heard: () => heard,
    /** Resolves with the time of the next scheduled run on this node. */
    nextRun: () => new Promise<number>((resolve) => waiting.push(resolve)),
    /** The addresses of the other nodes with a Socket.IO server. */
    servers: async () => ((await io.serverSideEmitWithAck("address")) as string[]).sort(),
    /** Sends a text to the other Socket.IO servers. @returns the lengths of the texts that they send back */
    echoEvent: async (length: number) =>
      ((await io.serverSideEmitWithAck("echo", "x".repeat(length))) as string[]).map((text) => text.length),
    /** Starts the management of this node if necessary. @returns the status of each member, or why it has no report */
    async reports(): Promise<(string | undefined)[]> {
      const token = "the-token-of-this-test";
      management ??= managementServer(system, { host: "127.0.0.1", port: 0, token });
      const response = await fetch(new URL("/nodes", (await management).url), {
        headers: { authorization: `Bearer ${token}` },
      });
      const { nodes } = (await response.json()) as NodesReport;
      return nodes.map(({ error, explanation }) => error?.code ?? explanation?.status);
    },
  };
}
