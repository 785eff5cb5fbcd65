/** The callers. `POST /<key>` adds one to the counter of the key, and responds with the count when that is durable. */
import { Agent, request } from "node:http";

interface Workload {
  readonly name: string;
  readonly title: string;
  /** The limit for Rollcall, as a multiple of `pg`. */
  readonly least: number;
  readonly prepare?: (port: number) => Promise<void>;
  /** Writes a second. */
  readonly rate: (port: number, ms: number) => Promise<number>;
}

const RUNNING_KEYS = 1_000;
/** It closes idle connections before a server does. */
const agent = new Agent({ keepAlive: true, timeout: 3_000 });
let made = 0;
const newKey = () => `new-${made++}`;
const runningKey = () => `running-${made++ % RUNNING_KEYS}`;

export const WORKLOADS: readonly Workload[] = [
  { name: "hot", title: "one hot key, 64 callers", least: 5.7, rate: callers(64, () => "hot") },
  {
    name: "running",
    title: "1,000 running keys, 64 callers",
    least: 1.6,
    async prepare(port) {
      for (let started = 0; started < RUNNING_KEYS; started += 50) {
        await Promise.all(Array.from({ length: 50 }, () => write(port, runningKey())));
      }
    },
    rate: callers(64, runningKey),
  },
  { name: "new", title: "new keys, 64 callers", least: 1, rate: callers(64, newKey) },
  { name: "first", title: "new keys, one caller", least: 0.45, rate: callers(1, newKey) },
];

/** The rate of one caller alone, and while another one keeps writing the key `large`. */
export async function besideLargeState(port: number, ms: number) {
  const [small, large] = [callers(1, () => "small"), callers(1, () => "large")];
  const alone = await small(port, ms);
  const [beside] = await Promise.all([small(port, 2 * ms), large(port, 2 * ms)]);
  return { alone, beside, share: beside / alone };
}

export function callers(length: number, keyOf: () => string): Workload["rate"] {
  return async (port, ms) => {
    const begunAt = performance.now();
    let writes = 0;
    const caller = async () => {
      for (; performance.now() < begunAt + ms; writes++) await write(port, keyOf());
    };
    await Promise.all(Array.from({ length }, caller));
    return (1_000 * writes) / (performance.now() - begunAt);
  };
}

/** @throws Error unless the response is a count */
export function write(port: number, key: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const sent = request({ agent, host: "127.0.0.1", port, method: "POST", path: `/${key}` }, (response) => {
      let body = "";
      response.on("data", (chunk) => {
        body += chunk;
      });
      response.on("end", () => (Number(body) >= 1 ? resolve() : reject(new Error(`${key} was not written: ${body}`))));
    });
    sent.on("error", reject).end();
  });
}
