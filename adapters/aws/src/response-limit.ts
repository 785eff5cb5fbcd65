import { Readable } from "node:stream";
import { limitedBody } from "@rollcall/core/adapter";

/** Size limit of a response, in MiB. A page of 1,000 EC2 instances has about 10 MB. */
const MAX_RESPONSE_MIB = 128;
/** The code of the error with which a larger response ends. */
export const RESPONSE_TOO_LARGE = "RESPONSE_TOO_LARGE";

/** The part of a command of the SDK that takes middleware. */
export interface WithMiddleware {
  readonly middlewareStack: { add(middleware: never, options: never): void };
}

type Handler = (request: unknown) => Promise<{ readonly response: { body?: unknown } }>;

/** Passes the chunks of a body on. @throws Error with the code {@link RESPONSE_TOO_LARGE}, and destroys the body */
export function limited(body: Readable): AsyncIterable<Buffer> {
  const message = `the response has more than ${MAX_RESPONSE_MIB} MiB`;
  const tooLarge = () => Object.assign(new Error(message), { code: RESPONSE_TOO_LARGE });
  return limitedBody<Buffer>(body, MAX_RESPONSE_MIB * 2 ** 20, tooLarge);
}

/** Limits the response to a command, because the SDK reads a body of any size. This also works with a given client. */
export function withResponseLimit<Command extends WithMiddleware>(command: Command): Command {
  const middleware =
    (next: Handler): Handler =>
    async (request) => {
      const result = await next(request);
      const { response } = result;
      if (response.body instanceof Readable)
        response.body = Readable.from(limited(response.body), { objectMode: false });
      return result;
    };
  // The low priority puts it between the connection and the SDK's parser.
  command.middlewareStack.add(middleware as never, { step: "deserialize", priority: "low" } as never);
  return command;
}
