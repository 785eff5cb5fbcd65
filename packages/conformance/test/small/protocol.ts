import type { Socket } from "node:net";

export interface Request {
  readonly op: "list" | "watch" | "ping" | "put" | "delete" | "revision" | "wipe";
  readonly password: string;
  readonly space: string;
  /** An empty one stands for all of the space. */
  readonly service: string;
  readonly key?: string;
  readonly value?: unknown;
  /** Milliseconds until the record expires. Default: never. */
  readonly ttlMs?: number;
}

export interface Answer {
  readonly values?: readonly unknown[];
  readonly error?: "WRONG_PASSWORD";
  /** Not an answer, but an event of a watch: something has changed. */
  readonly changed?: true;
}

export const PASSWORD = "sesame";

/** Requests and answers are lines of JSON. */
export function onMessage<Message>(socket: Socket, act: (message: Message) => void): void {
  let rest = "";
  socket.setEncoding("utf8").on("data", (text: string) => {
    const lines = (rest + text).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) act(JSON.parse(line));
  });
}
