/** `for-demo.ts <discovery>`: finds or fetches the servers of a demonstration, and prints its variables as JSON. */
import { delimiter, dirname } from "node:path";
import { findNamed } from "./bind.ts";
import { findConsul } from "./consul.ts";
import { findEtcd } from "./etcd.ts";
import type { Program } from "./find-program.ts";
import { findKubeApiServer } from "./kube-apiserver.ts";
import { findNats } from "./nats.ts";

const anyEtcd = () => findEtcd("any");
const PROGRAMS: Readonly<Record<string, readonly (() => Promise<Program>)[]>> = {
  consul: [findConsul],
  dns: [findNamed],
  etcd: [anyEtcd],
  kubernetes: [anyEtcd, findKubeApiServer],
  nats: [() => findNats("any")],
};
/** In milliseconds. If finding a program takes longer, a message says why. */
const SILENCE_MS = 2_000;

const [discovery = ""] = process.argv.slice(2);
const variables: NodeJS.ProcessEnv = { PATH: process.env.PATH };
const notice = `Fetching or building the server for ${discovery}. Later runs reuse it.`;
const slow = setTimeout(() => console.error(notice), SILENCE_MS);
try {
  for (const find of PROGRAMS[discovery] ?? []) {
    const { path, env } = await find();
    Object.assign(variables, env, { PATH: dirname(path) + delimiter + variables.PATH });
  }
} catch (error) {
  console.error(`${discovery} could not be fetched: ${(error as Error).message}`);
} finally {
  clearTimeout(slow);
}
console.log(JSON.stringify(variables));
