import * as newest from "@grpc/grpc-js";
import { type Endpoint, formatEndpoint } from "@rollcall/core";
import * as oldest from "grpc-js-1.12";

export type Grpc = typeof newest;

/** Both ends of the supported range. The tests use only what they have in common. */
export const VERSIONS = { oldest: oldest as unknown as Grpc, newest };

const PATH = "/test.Echo/Name";
const STREAM_PATH = "/test.Echo/Names";
const encode = (text: string) => Buffer.from(text);
const decode = (bytes: Buffer) => bytes.toString();

export interface EchoOptions {
  readonly host?: string;
  readonly port?: number;
  readonly server?: newest.ServerOptions;
  readonly credentials?: newest.ServerCredentials;
  /** Runs before each response. A rejection with a `code` becomes the status of the call. */
  readonly onCall?: (call: newest.ServerUnaryCall<string, string>) => unknown;
}

export interface Echo extends Endpoint {
  readonly server: newest.Server;
}

/** Starts a server that responds with its name. */
export async function startEcho(name: string, options: EchoOptions = {}): Promise<Echo> {
  const { host = "127.0.0.1", credentials = newest.ServerCredentials.createInsecure(), onCall } = options;
  const server = new newest.Server(options.server);
  const handle: newest.handleUnaryCall<string, string> = (call, respond) => {
    (async () => onCall?.(call))().then(() => respond(null, name), respond);
  };
  server.register(PATH, handle, encode, decode, "unary");
  const handleStream: newest.handleBidiStreamingCall<string, string> = (stream) => {
    stream.on("data", () => stream.write(name)).on("end", () => stream.end());
  };
  server.register(STREAM_PATH, handleStream, encode, decode, "bidi");
  const port = await new Promise<number>((resolve, reject) => {
    const address = formatEndpoint({ host, port: options.port ?? 0 });
    server.bindAsync(address, credentials, (error, bound) => (error ? reject(error) : resolve(bound)));
  });
  return { server, host, port };
}

/** Calls a server without a deadline, and resolves with its name. An error has its address as `peer`. */
export function ask(client: newest.Client, metadata?: newest.Metadata): Promise<string> {
  return new Promise((resolve, reject) => {
    const done = (error: Error | null, name?: string) =>
      error ? reject(Object.assign(error, { peer: call.getPeer() })) : resolve(name as string);
    const call: newest.ClientUnaryCall = metadata
      ? client.makeUnaryRequest(PATH, encode, decode, "name?", metadata, done)
      : client.makeUnaryRequest(PATH, encode, decode, "name?", done);
  });
}

export interface EchoStream {
  /** Sends a message, and resolves with the name of the server. */
  ask(): Promise<string>;
  /** Resolves when the stream has ended with the status `OK`. */
  end(): Promise<unknown>;
}

/** Opens a stream in both directions. The server responds to each message at once, without `onCall`. */
export function openStream(client: newest.Client): EchoStream {
  const stream = client.makeBidiStreamRequest(STREAM_PATH, encode, decode);
  const responses: AsyncIterator<string> = stream[Symbol.asyncIterator]();
  return {
    async ask() {
      stream.write("name?");
      return (await responses.next()).value;
    },
    end() {
      stream.end();
      return responses.next();
    },
  };
}

/** The servers that respond to twelve calls in a row, sorted. */
export async function reached(client: newest.Client): Promise<string[]> {
  const names = new Set<string>();
  for (let call = 0; call < 12; call++) names.add(await ask(client));
  return [...names].sort();
}
