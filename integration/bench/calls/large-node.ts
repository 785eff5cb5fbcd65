/** One side of calls with large values, in a child process. */
import { DistributedActor } from "@rollcall/cluster/actors";
import { openChannel, serveChannels } from "../lib/channel.ts";
import { joinNode, startNode } from "../lib/start-node.ts";
import type { Candidate } from "./candidate.ts";
import { FLOOR } from "./candidates.ts";
import type { LoadResult } from "./load.ts";

const BYTES = 900_000;
const IN_FLIGHT = 32;
const DOCUMENTS = {
  Buffer: Buffer.alloc(BYTES, 7),
  Uint8Array: new Uint8Array(BYTES).fill(7),
  string: Buffer.alloc(BYTES, "text ").toString(),
};

type Kind = keyof typeof DOCUMENTS;
type Document = (typeof DOCUMENTS)[Kind];
/** A document is answered with its length, and a request for one with the document. */
type Asked = { readonly put: Document } | { readonly get: Kind };
type Call = (asked: Asked) => Promise<Document | number>;

export interface LargeLoad {
  readonly document: Kind;
  readonly isResult: boolean;
  readonly ms: number;
}

async function respond(asked: Asked): Promise<Document | number> {
  return "put" in asked ? asked.put.length : DOCUMENTS[asked.get];
}

class Archive extends DistributedActor.with("ask") {
  ask(asked: Asked): Promise<Document | number> {
    return respond(asked);
  }
}

const rollcall: Candidate<Call> = {
  async serve() {
    const system = await startNode();
    return `${system.cluster.self.address} ${system.spawn(Archive)}`;
  },
  async connect(given) {
    const [address, id] = given.split(" ") as [string, string];
    const archive = (await joinNode([address])).resolve(Archive, id);
    return (asked) => archive.ask(asked);
  },
};

/** The responses come in order, so the calls need no numbers. */
const floor: Candidate<Call> = {
  serve: () =>
    serveChannels<Asked, Document | number>((asked, channel) => {
      void respond(asked).then((response) => channel.send(response));
    }),
  async connect(port) {
    const waiting: ((response: Document | number) => void)[] = [];
    const channel = await openChannel<Document | number, Asked>(port, (response) => waiting.shift()?.(response));
    return (asked) =>
      new Promise((resolve) => {
        waiting.push(resolve);
        channel.send(asked);
      });
  },
};

let call: Call;

export function serve(name: string): Promise<string> {
  return (name === FLOOR ? floor : rollcall).serve("");
}

export async function connect(name: string, address: string): Promise<void> {
  call = await (name === FLOOR ? floor : rollcall).connect(address);
}

export async function load({ document, isResult, ms }: LargeLoad): Promise<LoadResult> {
  const asked = isResult ? { get: document } : { put: DOCUMENTS[document] };
  const begun = performance.now();
  let calls = 0;
  const caller = async () => {
    for (; performance.now() < begun + ms; calls++) {
      const response = await call(asked);
      const length = typeof response === "number" ? response : response.length;
      if (length !== BYTES) throw new Error(`A document arrived with ${length} bytes.`);
    }
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, caller));
  return { calls, ms: performance.now() - begun, medianUs: 0, p99Us: 0 };
}
