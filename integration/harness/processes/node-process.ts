import { Child, type ChildOptions, type Output } from "./child.ts";
import { EVENT_START, type Handlers, type ProgramEvent, type Request, type Response } from "./protocol.ts";

const USE_PACKAGES = new URL("programs/use-packages.ts", import.meta.url).href;

export interface NodeProcessOptions<Event = never> extends ChildOptions {
  /** What `readSetup` returns in the program. It is the first argument, as JSON. */
  readonly setup?: object;
  readonly args?: readonly string[];
  /** Options of Node.js. */
  readonly flags?: readonly string[];
  /** The folder from which the program imports `@rollcall/*`. Default: the built packages of this repository. */
  readonly packages?: string | undefined;
  readonly onEvent?: (event: Event) => void;
  /** Receives each line of the error output. */
  readonly onLog?: (line: string) => void;
}

type OfKind<Event, Kind> = Event & { readonly kind: Kind };

/** A process of a Node.js program, with the events that it emits and the functions that it serves; see `parent.ts`. */
export class NodeProcess<Event extends ProgramEvent = never, Served extends Handlers = never> extends Child {
  readonly #events: Event[] = [];
  readonly #options: NodeProcessOptions<Event>;
  /** How many events of each kind {@link nextEvent} has passed. */
  readonly #passed = new Map<string, number>();
  readonly #responses = new Map<number, Response>();
  #requests = 0;

  constructor(program: string, options: NodeProcessOptions<Event> = {}) {
    const { args = [], flags = [], packages, setup } = options;
    const hook = packages === undefined ? [] : ["--import", `${USE_PACKAGES}?${new URLSearchParams({ packages })}`];
    super([process.execPath, ...flags, ...hook, program, ...(setup ? [JSON.stringify(setup)] : []), ...args], options);
    this.#options = options;
    this.subprocess.on("message", (response: Response) => {
      this.#responses.set(response.id, response);
      this.wake();
    });
  }

  /** All events of a kind so far, in order. */
  events<Kind extends Event["kind"]>(kind: Kind): OfKind<Event, Kind>[] {
    return this.#events.filter((event): event is OfKind<Event, Kind> => event.kind === kind);
  }

  /** Waits until there is an event of a kind. @returns the first one */
  firstEvent<Kind extends Event["kind"]>(kind: Kind, withinMs?: number): Promise<OfKind<Event, Kind>> {
    return this.waitFor(`it emits "${kind}"`, () => this.events(kind)[0], withinMs);
  }

  /** Waits until `accepts` takes the latest event of a kind. For events that describe a state. */
  latestEvent<Kind extends Event["kind"]>(
    kind: Kind,
    accepts: (event: OfKind<Event, Kind>) => boolean,
    withinMs?: number,
  ): Promise<OfKind<Event, Kind>> {
    const look = () => this.events(kind).slice(-1).find(accepts);
    return this.waitFor(`its latest "${kind}" is as expected`, look, withinMs);
  }

  /** The next event of a kind that `accepts` takes, after the one that the last call for this kind returned. */
  nextEvent<Kind extends Event["kind"]>(
    kind: Kind,
    accepts: (event: OfKind<Event, Kind>) => boolean = () => true,
    withinMs?: number,
  ): Promise<OfKind<Event, Kind>> {
    const look = () => {
      const events = this.events(kind);
      const index = events.findIndex((event, at) => at >= (this.#passed.get(kind) ?? 0) && accepts(event));
      if (index >= 0) this.#passed.set(kind, index + 1);
      return events[index];
    };
    return this.waitFor(`it emits the expected "${kind}"`, look, withinMs);
  }

  /** Calls a function of the program. Needs `serves`. @throws Error if the function throws, or the process ends */
  async ask<Name extends keyof Served & string>(
    name: Name,
    ...args: Parameters<Served[Name]>
  ): Promise<Awaited<ReturnType<Served[Name]>>> {
    const id = ++this.#requests;
    // Sending fails only if the process has ended, which the wait reports.
    this.subprocess.send({ id, name, args } satisfies Request, () => {});
    const { error, value } = await this.waitFor(`it responds to "${name}"`, () => this.#responses.get(id));
    this.#responses.delete(id);
    if (error !== undefined) throw new Error(error);
    return value as Awaited<ReturnType<Served[Name]>>;
  }

  protected override onLine(line: string, output: Output): void {
    super.onLine(line, output);
    if (output === "stderr") this.#options.onLog?.(line);
    // A kill can cut off the last line, which then arrives after the end of the stream.
    else if (line.startsWith(EVENT_START) && !this.subprocess.stdout?.readableEnded) {
      const event = JSON.parse(line) as Event;
      this.#events.push(event);
      this.#options.onEvent?.(event);
    }
  }
}
