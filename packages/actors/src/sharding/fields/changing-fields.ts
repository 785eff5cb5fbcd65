/**
 * Refuses a stored class whose fields could bring an undone or outdated value back into the storage.
 *
 * No rule can tell a copy of stored data from other state, so the class has to say it in `onWritesUndone`. This check
 * finds the classes that have not. It decides a refusal and nothing else: what an instance does never depends on it.
 */
import { type ActorClass, ActorError, type ActorRuntimeContext, methodTable } from "../../kernel/index.js";
import { ANY_FIELD, type ClassUses, type FieldUse, usesIn } from "./field-uses.js";

const HOOK = "onWritesUndone";
/** No query runs beside these hooks. */
const EXCLUSIVE_HOOKS: readonly string[] = ["onStart", "onActivate", HOOK];
/** The characters that can follow the name of a member. */
const AFTER_NAME: ReadonlySet<string> = new Set(" \t\r\n.,;:()[]{}=+-*/%<>!?&|^`");

/** One class of an inheritance chain. Its source is parsed at the first use of `parsed`. */
interface Level {
  readonly type: ActorClass;
  readonly source: string;
  readonly parsed: ClassUses;
}

const parsedClasses = new WeakMap<ActorClass, ClassUses>();

/**
 * @param owner the type or singleton, for the message
 * @throws ActorError `INVALID_ACTOR`
 */
export function refuseUnresetFields(
  owner: string,
  actor: ActorClass,
  { logger }: Pick<ActorRuntimeContext, "logger">,
): void {
  const levels = levelsOf(actor);
  let why: string | undefined;
  try {
    why = fieldWithoutHook(levels) ?? queryThatFillsCopy(levels, actor);
  } catch (err) {
    const message = `the source of a stored class cannot be read, so its fields are not checked. If a field copies stored data, reset it in ${HOOK}`;
    logger.warn({ class: actor.name, err }, message);
  }
  if (why !== undefined) throw new ActorError("INVALID_ACTOR", `${owner} ${why}.`);
}

/** The class and its bases, up to `DistributedActor` of any copy of this package. */
function levelsOf(type: ActorClass): Level[] {
  if (type === Function.prototype || Object.hasOwn(type.prototype, "context")) return [];
  const source = Function.prototype.toString.call(type);
  const level = {
    type,
    source,
    get parsed() {
      return parsedClasses.getOrInsertComputed(type, () => usesIn(source));
    },
  };
  return [level, ...levelsOf(Object.getPrototypeOf(type))];
}

/** A hook covers the fields of its class and of the bases. It cannot know of those that a subclass adds. */
function fieldWithoutHook(levels: readonly Level[]): string | undefined {
  const hookAt = levels.findIndex(declaresHook);
  const [open, covered] = hookAt < 0 ? [levels, []] : [levels.slice(0, hookAt), levels.slice(hookAt)];
  for (const level of open.filter(({ source }) => mayNameField(source))) {
    const field = new Set(level.parsed.uses.map(({ name }) => name))
      .values()
      .filter((name) => usesOf(name, level, covered).length === 0)
      .map((name) => firstChange(name, level, usesOf(name, level, levels)))
      .find((use) => use !== undefined);
    if (field === undefined || !levels.some(usesStorage)) continue;
    const what = field.name === ANY_FIELD ? "fields with computed names" : `its field ${field.name}`;
    const name = level.type.name || "its class";
    const call = hookAt < 0 ? "" : ` Call super.${HOOK}() in it.`;
    return (
      `has a store, and ${name} changes ${what} in ${field.member}. If a method throws, its writes are undone, but fields keep them. ` +
      `Add "protected override ${HOOK}(): void {}" to ${name}, and reset there each field that copies stored data.${call} ` +
      "Leave the hook empty if no field does"
    );
  }
  return undefined;
}

/** A query runs beside an awaiting method, and sees the value from before that method's write. */
function queryThatFillsCopy(levels: readonly Level[], actor: ActorClass): string | undefined {
  const { queries = new Set<string>(), streams } = methodTable(actor);
  const mentions = (word: string) => levels.some(({ source }) => source.includes(word));
  if (queries.size === 0 || !mentions(HOOK) || !mentions("await")) return undefined;
  const awaiting = levels.flatMap(({ parsed }) => [...parsed.awaiting]);
  if (awaiting.every((member) => EXCLUSIVE_HOOKS.includes(member))) return undefined;
  const all = levels.flatMap(({ parsed }) => parsed.uses).filter(({ isInitial }) => !isInitial);
  const filledBy = (uses: readonly FieldUse[]) => uses.filter(({ kind }) => kind === "assigns" || kind === "mutates");
  const copies = new Set(filledBy(reachedFrom(HOOK, all)).map(({ name }) => name));
  for (const query of queries.difference(streams ?? new Set())) {
    const uses = reachedFrom(query, all);
    const copy = filledBy(uses).find(({ name }) => copies.has(name));
    if (copy === undefined || !uses.some(({ name }) => name === "context")) continue;
    return (
      `has a store, and its query ${query} fills the field ${copy.name}, which ${HOOK} resets. A query can run while a method awaits, ` +
      "so it could keep an old value, which a later call stores. Let the query read the storage without filling the field, or take it out of queries"
    );
  }
  return undefined;
}

function declaresHook(level: Level): boolean {
  if (Object.hasOwn(level.type.prototype, HOOK)) return true;
  return level.source.includes(HOOK) && level.parsed.uses.some(({ name, isInitial }) => name === HOOK && isInitial);
}

/** Spares a class the parser if it uses `this` only for its context and to call methods. */
function mayNameField(source: string): boolean {
  const isField = (rest: string) => {
    let end = 1;
    while (end < rest.length && !AFTER_NAME.has(rest.charAt(end))) end++;
    return rest[0] !== "." || (rest[end] !== "(" && rest.slice(1, end) !== "context");
  };
  return !source.startsWith("class") || source.split("this").slice(1).some(isField);
}

/** The uses of a field in some classes. A private name belongs to one class. */
function usesOf(name: string, own: Level, levels: readonly Level[]): FieldUse[] {
  const sharing = levels.filter((level) => level === own || (!name.startsWith("#") && mayNameField(level.source)));
  return sharing.flatMap(({ parsed }) => parsed.uses.filter((use) => use.name === name));
}

/**
 * The first use in a class that changes a field after the construction. The first value decides how much counts. An
 * object that was passed in, such as a client, is not the class's own. What a call has returned can be either.
 *
 * @param all the uses of the field in the whole chain
 */
function firstChange(name: string, { parsed, source, type }: Level, all: readonly FieldUse[]): FieldUse | undefined {
  if (name in type.prototype || parsed.methods.has(name)) return undefined;
  const first = all.findLast(({ isInitial, value }) => isInitial && value)?.value?.type ?? "";
  const isOwn = ["NewExpression", "ArrayExpression", "ObjectExpression"].includes(first);
  const isRead = all.some(({ kind }) => kind === "reads");
  const changes = ({ kind, value }: FieldUse) => {
    // The storage, a list and the key stay valid through an undo. A class cannot take them in its constructor.
    if (kind === "assigns") return !value || !isHandle(source.slice(value.start, value.end));
    if (kind === "mutates") return isOwn || first === "CallExpression";
    return isOwn && (kind === "hands on" || (kind === "affects" && isRead));
  };
  return parsed.uses.find((use) => use.name === name && !use.isInitial && changes(use));
}

function isHandle(expression: string): boolean {
  const [callee, ...calls] = expression.split("(");
  const handles = ["key", "storage", "storage.list", "storage.as", "entity"];
  return (
    calls.length <= 1 &&
    expression.endsWith(calls.length === 0 ? "" : ")") &&
    handles.some((name) => callee === `this.context.${name}`)
  );
}

/** A class that passes its context to other code may use the storage there. */
function usesStorage({ source }: Level): boolean {
  return ["storage", "context)", "context,"].some((word) => source.includes(word));
}

/** The uses in a member, and in the members that it names. */
function reachedFrom(start: string, all: readonly FieldUse[]): FieldUse[] {
  const members = new Set([start]);
  for (const member of members) for (const use of all) if (use.member === member) members.add(use.name);
  return all.filter(({ member }) => members.has(member));
}
