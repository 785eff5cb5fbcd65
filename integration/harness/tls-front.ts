import { once } from "node:events";
import { type AddressInfo, connect } from "node:net";
import { createServer } from "node:tls";
import type { Certificate } from "./certificates.ts";
import type { Cleanup } from "./cleanup.ts";

/** An ingress that ends TLS, and drops connections that do not ask for `localhost` (SNI). Resolves with its port. */
export async function tlsFront({ certificate: cert, key }: Certificate, port: number, onEnd: Cleanup): Promise<number> {
  const front = createServer({ cert, key }, (from) => {
    if (from.servername !== "localhost") return void from.destroy();
    const to = connect(port, "127.0.0.1").on("error", () => from.destroy());
    from
      .on("error", () => to.destroy())
      .pipe(to)
      .pipe(from);
  });
  await once(front.listen(0, "127.0.0.1"), "listening");
  onEnd(() => void front.close());
  return (front.address() as AddressInfo).port;
}
