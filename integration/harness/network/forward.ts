import { once, setMaxListeners } from "node:events";
import { connect, createServer, type ListenOptions, type NetConnectOpts } from "node:net";

/** Passes each connection on. @returns what closes the listener and its connections */
export async function forward(from: ListenOptions, to: NetConnectOpts): Promise<() => void> {
  const ending = new AbortController();
  setMaxListeners(0, ending.signal);
  const server = createServer({ noDelay: true }, (near) => {
    const far = connect({ ...to, noDelay: true } as NetConnectOpts);
    const close = () => {
      for (const socket of [near, far]) socket.destroy();
      ending.signal.removeEventListener("abort", close);
    };
    ending.signal.addEventListener("abort", close);
    for (const socket of [near, far]) socket.on("error", close);
    near.pipe(far).pipe(near);
  });
  await once(server.listen({ ...from, signal: ending.signal }), "listening");
  return () => ending.abort();
}
