import { fileURLToPath } from "node:url";
import { etcdLease } from "@rollcall/etcd";
import { expect, it } from "vitest";
import { startProgram } from "../../harness/processes/start-program.ts";
import { EtcdServer } from "../../harness/servers/etcd.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { until } from "../../harness/until.ts";
import { etcdNew } from "./versions.ts";

const HOLDER = fileURLToPath(new URL("programs/holder.ts", import.meta.url));
const TTL_MS = 6_000;
const { name, program } = await etcdNew();

it.skipIf(!program)(`a process that was stopped finds its lease in ${name} lost before it works again`, async () => {
  await using server = await EtcdServer.start(program as Program);
  const url = `http://127.0.0.1:${server.port}`;
  const holder = startProgram(HOLDER, { args: [url, String(TTL_MS)] });
  await holder.line((line) => line === "acquired");
  await using lease = etcdLease({ service: "orders", url, ttlMs: TTL_MS });
  expect(await lease.acquire("billing", { owner: "next" })).toBeUndefined();
  holder.signal("SIGSTOP");
  const attempt = async () => (await lease.acquire("billing", { owner: "next" })) !== undefined;
  await until(attempt, "the next owner has the key");
  const takenAt = Date.now();
  holder.signal("SIGCONT");
  const last = await holder.line((line) => line.startsWith("worked until"));
  expect(Number(last.split(" ").at(-1))).toBeLessThan(takenAt);
  expect((await holder.exited).code).toBe(0);
  // The former holder has released its lease, and not that of the next owner.
  expect(await lease.acquire("billing", { owner: "third" })).toBeUndefined();
});
