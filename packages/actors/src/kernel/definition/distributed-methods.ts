import { checkOptionNames, describeValue } from "@rollcall/core/internal";
import { ActorError, Refusal } from "../errors/actor-error.js";
import type { ActorClass, ActorContract } from "./actor-class.js";
import { type AnyActor, type MethodsOf, NAMES, QUERIES } from "./distributed-actor.js";
import { isShapeKey, QUERY_SUFFIX, type RefShape, refShape, STREAM_SUFFIX } from "./reference.js";

/** The part of Standard Schema, version 1 (https://standardschema.dev), that is used here. */
export interface StandardSchema<Output = unknown> {
  readonly "~standard": {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>;
  };
}

export type SchemaResult<Output = unknown> =
  { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly SchemaIssue[] };

export interface SchemaIssue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

export interface DistributedOptions {
  /** A schema for each parameter. Calls that do not match fail with `INVALID_ARGUMENTS`. Default: no validation. */
  readonly parameters?: readonly StandardSchema[] | undefined;
  /** Whether the method only reads. A query runs beside the mailbox, and must fill no cache. Default `false`. */
  readonly query?: boolean | undefined;
}

/** The options of `@distributed()`, on the method. Registered, because two copies of this package may be installed. */
const MARK = Symbol.for("@rollcall/cluster.distributed");

/**
 * Marks a method that other nodes can call. This is a standard decorator, not one of `experimentalDecorators`.
 * Without a compiler that supports it, use `DistributedActor.with`. A method whose name is not in the type parameter
 * of the class does not compile.
 *
 * The type parameter repeats the names, because a decorator cannot change types:
 *
 *     class Counter extends DistributedActor<"add"> { … }
 *
 * If the names and the methods do not match, `spawn` and `resolve` throw `INVALID_ACTOR`. TypeScript, esbuild and tsx
 * support standard decorators. The type stripping of Node.js does not.
 */
export function distributed(options: DistributedOptions = {}) {
  checkOptionNames("@distributed()", options, ["parameters", "query"], (why) => new ActorError("INVALID_OPTION", why));
  return <This extends AnyActor, Name extends MethodsOf<This>>(
    method: (this: This, ...args: never[]) => unknown,
    _context: ClassMethodDecoratorContext<This> & { readonly name: Name; readonly static: false },
  ): void => {
    Object.defineProperty(method, MARK, { value: options });
  };
}

/** One for each parameter, or none at all. */
type Schemas = readonly StandardSchema[];

/** The distributed methods and options of an actor class. */
export interface MethodTable {
  readonly className: string;
  /** The schemas of each method's parameters. */
  readonly methods: ReadonlyMap<string, Schemas>;
  /** The methods that are generators. Undefined if there is none. */
  readonly streams?: ReadonlySet<string> | undefined;
  /** The methods that are queries. Undefined if there is none. */
  readonly queries?: ReadonlySet<string> | undefined;
  /** The shape of references to its actors. */
  readonly shape: RefShape;
  readonly reentrant: boolean;
  /** @internal The first distributed method that the class does not implement. */
  readonly missing?: string | undefined;
  /** Number of the last generated name. */
  numbered: number;
}

interface ActorStatics {
  readonly name: string;
  readonly prototype: AnyActor;
  readonly [NAMES]?: readonly string[];
  readonly [QUERIES]?: readonly string[];
  readonly reentrant?: unknown;
  readonly parameters?: Readonly<Record<string, Schemas | undefined>>;
}

const TABLES = new WeakMap<object, MethodTable>();

/** Names with another meaning: for references, for JavaScript, or for the lifecycle of actors. */
const RESERVED = /^(then|constructor|toJSON|toString|onStart|onStop|onWritesUndone|terminated)$/;

/** For a class that this node runs. @throws ActorError `INVALID_ACTOR` if the marks do not match the methods */
export function methodTable(actor: ActorClass): MethodTable {
  const table = contractTable(actor);
  const { missing } = table;
  if (missing === undefined) return table;
  const what = `${nameOf(actor)} says that ${missing} is distributed, but has no method of that name`;
  const arrow = `If ${missing} is a field with an arrow function, write it as a method: ${missing}(…) { … }`;
  throw new ActorError("INVALID_ACTOR", `${what}. ${arrow}. If it is abstract, pass the subclass that implements it.`);
}

/**
 * For a class that this node only calls, whose methods may be abstract. Cached per class.
 *
 * @throws ActorError `INVALID_ACTOR` if the marks are invalid
 */
export function contractTable(actor: ActorContract): MethodTable {
  let table = TABLES.get(actor);
  if (table === undefined) {
    if (typeof actor !== "function" || actor.prototype === undefined) {
      throw new ActorError("INVALID_ACTOR", `${describeValue(actor)} is not a class that extends DistributedActor.`);
    }
    table = makeTable(actor as unknown as ActorStatics);
    TABLES.set(actor, table);
  }
  return table;
}

function nameOf(actor: { readonly name: string }): string {
  return actor.name || "An actor without a name";
}

function makeTable(actor: ActorStatics): MethodTable {
  const marks = marksOf(actor.prototype);
  const named = actor[NAMES];
  const names = new Set([...(named ?? []), ...marks.keys()]);
  const fail = (what: string): never => {
    throw new ActorError("INVALID_ACTOR", `${nameOf(actor)} ${what}.`);
  };
  // A worker may have nothing but its work.
  if (names.size === 0 && !("run" in actor.prototype))
    fail("has no distributed methods: mark them with @distributed(), or extend DistributedActor.with(…)");
  const methods = new Map<string, Schemas>();
  for (const name of names) {
    if (typeof name !== "string")
      fail(
        `gives DistributedActor.with(…) ${describeValue(name)}: pass each name as a string, and queries as { queries: ["name"] }`,
      );
    if (RESERVED.test(name)) fail(`cannot have a distributed method called ${name}: choose another name`);
    // The names are part of references on the wire, where commas separate them.
    if (!/^[\w$]{1,256}$/.test(name))
      fail(`cannot have a distributed method called ${name}: use letters, digits, _ and $`);
    if (named !== undefined && !named.includes(name) && !marksOf(unnamedBase(actor).prototype).has(name)) {
      fail(`marks ${name} as distributed, but does not name it in DistributedActor.with(…)`);
    }
    const parameters = marks.get(name)?.parameters ?? actor.parameters?.[name] ?? [];
    if (!Array.isArray(parameters)) fail(`gives ${name} parameters that are not a list: write [schema, …]`);
    if (!parameters.every((schema) => typeof schema?.["~standard"]?.validate === "function"))
      fail(`gives ${name} parameters that are not all Standard Schemas`);
    methods.set(name, parameters);
  }
  for (const name of Object.keys(actor.parameters ?? {})) {
    if (!methods.has(name)) fail(`gives parameters for ${name}, which is not distributed`);
  }
  const streams = [...methods.keys()].filter((name) => shapeName(actor.prototype, name) !== name);
  const queries = [...names].filter((name) => actor[QUERIES]?.includes(name) || marks.get(name)?.query === true);
  const shape = shapeFor(actor, [...names, ...queries.map((name) => name + QUERY_SUFFIX)]);
  if (queries.length > 0 && !isShapeKey(shape.key))
    fail(
      "has too many methods or too long a name: of 256 methods, a query counts as two, and has up to 249 characters",
    );
  return {
    className: actor.name || "actor",
    methods,
    streams: streams.length === 0 ? undefined : new Set(streams),
    queries: queries.length === 0 ? undefined : new Set(queries),
    shape,
    reentrant: actor.reentrant === true,
    missing: [...names].find((name) => typeof Reflect.get(actor.prototype, name) !== "function"),
    numbered: 0,
  };
}

/** The class on which `with` was first called. Its decorators alone name its methods. */
function unnamedBase(actor: ActorStatics): ActorStatics {
  return actor[NAMES] === undefined ? actor : unnamedBase(Object.getPrototypeOf(actor));
}

/** The name of a method in the shape of references, which says whether it is a generator. */
function shapeName(prototype: object, name: string): string {
  const isStream = Object.prototype.toString.call(Reflect.get(prototype, name)) === "[object AsyncGeneratorFunction]";
  return isStream ? name + STREAM_SUFFIX : name;
}

/** An override of a marked method is marked too. An override of a query is a query, because callers rely on that. */
function marksOf(prototype: object): Map<string, DistributedOptions> {
  const marks = new Map<string, DistributedOptions>();
  for (let at: object | null = prototype; at !== null && at !== Object.prototype; at = Object.getPrototypeOf(at)) {
    for (const name of Object.getOwnPropertyNames(at)) {
      const { value } = Object.getOwnPropertyDescriptor(at, name) as PropertyDescriptor;
      const mark: DistributedOptions | undefined = typeof value === "function" ? value[MARK] : undefined;
      if (mark !== undefined && !marks.has(name)) marks.set(name, mark);
      else if (mark?.query === true) marks.set(name, { ...marks.get(name), query: true });
    }
  }
  return marks;
}

/** The methods and hooks of an actor, by name. */
export type Behaviour = Record<string, ((...args: readonly unknown[]) => unknown) | undefined>;

/** Returns what the schemas return, or a promise if one is asynchronous. @throws ActorError `INVALID_ARGUMENTS` */
export function checkArguments(
  method: string,
  schemas: Schemas,
  args: readonly unknown[],
): readonly unknown[] | Promise<readonly unknown[]> {
  const checked = [...args];
  const late: Promise<void>[] = [];
  for (const [index, schema] of schemas.entries()) {
    const take = (result: SchemaResult) => {
      if (result.issues !== undefined) throw invalidArgument(method, index, result.issues);
      checked[index] = result.value;
    };
    const result = schema["~standard"].validate(args[index]);
    // Not `instanceof Promise`: the promise may come from another realm.
    if ("then" in result) {
      const taken = Promise.resolve(result).then(take);
      // If another schema fails first, nothing awaits this promise.
      taken.catch(() => {});
      late.push(taken);
    } else take(result);
  }
  return late.length === 0 ? checked : Promise.all(late).then(() => checked);
}

function invalidArgument(method: string, index: number, issues: readonly SchemaIssue[]): Refusal {
  const all = issues.map(({ message, path }) => {
    const keys = path?.map((part) => String(typeof part === "object" ? part.key : part)) ?? [];
    return keys.length === 0 ? message : `${keys.join(".")}: ${message}`;
  });
  const message = `Argument ${index + 1} of ${method} does not match its schema: ${all.join("; ")}.`;
  return new Refusal("INVALID_ARGUMENTS", message, { method });
}

function shapeFor(actor: { readonly name: string; readonly prototype: object }, methods: readonly string[]): RefShape {
  const shape = refShape(
    methods
      .map((name) => shapeName(actor.prototype, name))
      .sort()
      .join(","),
  );
  const name = actor.name || "actor";
  shape.className = shape.className === undefined || shape.className === name ? name : null;
  return shape;
}
