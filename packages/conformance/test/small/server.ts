/** A small registry in a process of its own. */
import { type AddressInfo, createServer } from "node:net";
import { type Answer, onMessage, PASSWORD, type Request } from "./protocol.ts";

const records = new Map<string, { readonly value: unknown; readonly expiry: NodeJS.Timeout | undefined }>();
const watches = new Set<{ readonly prefix: string; readonly tell: () => void }>();
/** The number of writes to each space. */
const revisions = new Map<string, number>();

function change(key: string, value?: unknown, ttlMs?: number): void {
  clearTimeout(records.get(key)?.expiry);
  if (value === undefined) records.delete(key);
  else records.set(key, { value, expiry: ttlMs === undefined ? undefined : setTimeout(() => change(key), ttlMs) });
  for (const { prefix, tell } of watches) if (key.startsWith(prefix)) tell();
}

const server = createServer((socket) => {
  socket.on("error", () => {});
  const send = (answer: Answer) => void (socket.writable && socket.write(`${JSON.stringify(answer)}\n`));
  onMessage<Request>(socket, ({ op, password, space, service, key, value, ttlMs }) => {
    if (password !== PASSWORD) return send({ error: "WRONG_PASSWORD" });
    const prefix = service === "" ? `${space}/` : `${space}/${service}/`;
    if (op === "put" || op === "delete") change(prefix + key, op === "put" ? value : undefined, ttlMs);
    if (op === "put") revisions.set(space, (revisions.get(space) ?? 0) + 1);
    if (op === "revision") return send({ values: [revisions.get(space) ?? 0] });
    if (op === "wipe") {
      revisions.delete(space);
      for (const each of records.keys()) if (each.startsWith(`${space}/`)) change(each);
    }
    if (op === "watch") {
      const watch = { prefix, tell: () => send({ changed: true }) };
      watches.add(watch);
      socket.on("close", () => watches.delete(watch));
    }
    const listed = op === "list" ? [...records].filter(([each]) => each.startsWith(prefix)) : [];
    send({ values: listed.map(([, record]) => record.value) });
  });
});

server.listen(0, "127.0.0.1", () => process.send?.((server.address() as AddressInfo).port));
process.on("disconnect", () => process.exit());
