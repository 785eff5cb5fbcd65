import { Agent, type AgentOptions, type RequestOptions } from "node:https";
import type { Duplex } from "node:stream";
import { fileError, tlsOptions } from "@rollcall/core/adapter";
import type { CheckedOptions } from "./options.js";

/** Code of the error when the function in the option `tls` fails. */
export const TLS_OPTION_FAILED = "ERR_ROLLCALL_TLS_OPTION";

type Connected = (error: Error | null, stream: Duplex) => void;

/** Reads the option `tls` anew for each connection, so that certificates can be rotated. */
export class TlsAgent extends Agent {
  readonly #tls: CheckedOptions["tls"];
  #destroyed = false;

  constructor(options: AgentOptions, tls: CheckedOptions["tls"]) {
    // A resumed TLS session would keep the certificates of its first connection.
    super({ ...options, maxCachedSessions: 0, ...(typeof tls === "object" && (tlsOptions(tls) as object)) });
    this.#tls = tls;
  }

  override createConnection(options: RequestOptions, connected?: Connected): Duplex | null | undefined {
    const tls = this.#tls;
    if (typeof tls !== "function") return super.createConnection(options, connected);
    const fail = (error: Error) => connected?.(error, undefined as unknown as Duplex);
    (async () => {
      const given = await Promise.try(tls).catch((error) => {
        throw Object.assign(new Error(fileError(error).message), { code: TLS_OPTION_FAILED });
      });
      // The agent may have been destroyed during the wait; a new socket would never be closed.
      if (this.#destroyed) throw new Error("The session has ended.");
      connected?.(null, super.createConnection({ ...options, ...(tlsOptions(given) as object) }) as Duplex);
    })().catch(fail);
    return undefined;
  }

  override destroy(): void {
    this.#destroyed = true;
    super.destroy();
  }
}
