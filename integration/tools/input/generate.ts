/** Draws values and names from a dictionary. Values are JSON texts, so that each use gets its own copy. */
import { seededRandom } from "@rollcall/testkit";
import type { Dictionary } from "./dictionary.ts";
import { sparseArray } from "./sparse-arrays.ts";

/** The default of `settings.actors.maxDepth`. */
export const MAX_DEPTH = 256;
/** The name that another user has, in every kind of name. */
export const NEIGHBOUR = "neighbour";

const SCALARS = ["null", "true", "false", "0", "-0", "1", "-1", "0.1", "4294967296", "-1e21", "5e-324", "1e999"];

/** Each kind of value takes its turn, so that a short run has all of them. */
export function generateValues(dictionary: Dictionary, seed: number, count: number): string[] {
  const { members, hooks, tags, properties, oddities } = dictionary;
  const { below, pick, shuffled, deck } = chance(`${seed} values`);
  const word = () => pick(pick([members, hooks, tags, properties, oddities]));
  const scalar = () => (below(2) === 0 ? pick(SCALARS) : JSON.stringify(word()));
  const small = () => pick([scalar, scalar, () => "[]", () => objectOf([word()], scalar)])();
  const nextTag = deck(tags);
  const nextDepth = deck([-8, -4, -3, -2, -1, 0, 1, 2, 100].map((distance) => MAX_DEPTH + distance));

  const tree = (levels = 3): string => {
    if (levels === 0 || below(4) === 0) return scalar();
    const branch = () => tree(levels - 1);
    return below(3) === 0 ? `[${times(below(4), branch)}]` : objectOf(times(below(5), word), branch);
  };

  /** Has half of the words as its keys. So one in four such objects has a given pair, however many words there are. */
  const halfOf = (words: readonly string[]) => objectOf(shuffled(words).slice(0, words.length / 2), small);

  /** Keys that lead from an ordinary value to a built-in object, if code follows them as properties. */
  const walk = (from: object, steps: number): string[] => {
    const key = shuffled([...hooks, "prototype"]).find((each) => {
      // Reading these two properties of a function throws.
      if (typeof from === "function" && (each === "arguments" || each === "caller")) return false;
      const next: unknown = Reflect.get(from, each);
      return Object(next) === next;
    });
    return steps === 0 || key === undefined ? [] : [key, ...walk(Reflect.get(from, key), steps - 1)];
  };

  /** An object whose keys continue those of its parent, as a tree of shapes would see them: with a tag, and a walk. */
  const chain = () => {
    const first = pick(properties);
    return objectOf([first], () => objectOf([first, nextTag(), ...walk(pick([[], {}]), 1 + below(2)), "last"], scalar));
  };

  const nested = () => {
    const kinds = pick([["array"], ["object"], ["array", "object"]]);
    const key = pick(properties);
    const wrap = (inner: string) => (pick(kinds) === "array" ? `[${inner}]` : objectOf([key], () => inner));
    return Array.from({ length: nextDepth() }).reduce<string>(wrap, scalar());
  };

  const kinds = [
    tree,
    () => halfOf(hooks),
    nested,
    () => `[${times(10, chain)}]`,
    () => halfOf(pick([tags, oddities])),
    () => objectOf([pick(pick([hooks, oddities]))], small),
    nested,
    () => pick([halfOf(hooks), `[${halfOf(hooks)},${tree()}]`]),
    () => halfOf(pick([tags, members, shuffled(properties).slice(0, 400)])),
  ];
  return times(count, (at) => (kinds[at % kinds.length] as () => string)());
}

/** Short requests that take far more time or memory than they have bytes: sparse arrays, and many small objects. */
export function generateCostlyValues({ hooks, properties }: Dictionary, seed: number): string[] {
  const { below, pick } = chance(`${seed} costly values`);
  const huge = () => sparseArray(pick([2 ** 32 - 2, 2 ** 31, 100_000_000]));
  const field = (value: string) => objectOf([pick(properties)], () => value);
  const form = (fields: number, holes: number) =>
    objectOf(
      times(fields, (at) => `a${at}`),
      () => sparseArray(holes),
    );
  const smallObject = pick(["{}", "[]", '{"a":0}', "[{}]"]);
  return [
    field(sparseArray(1 + below(2_000))),
    field(huge()),
    // Each of these arrays fits alone.
    form(1_000, pick([1_000_000, 20_000_000])),
    // An estimate of the size looks neither so deep, nor so far.
    `${"[".repeat(40)}${huge()}${"]".repeat(40)}`,
    `[${times(5_000, () => 0)},${field(huge())}]`,
    // Behind a key that makes an encoder take another way.
    `{${JSON.stringify(pick(["__proto__", "constructor", pick(hooks)]))}:0,"items":${huge()}}`,
    `[${times(Math.floor(99_000 / (smallObject.length + 1)), () => smallObject)}]`,
  ];
}

/** Distinct names: each prefix before the neighbour's names, each lone surrogate, and `count` further words. */
export function generateNames(dictionary: Dictionary, seed: number, count: number): string[] {
  const { members, hooks, tags, properties, oddities } = dictionary;
  const { pick, shuffled, deck } = chance(`${seed} names`);
  const prefixes = tags.filter((tag) => /[.:]$/.test(tag));
  const prefixed = prefixes.flatMap((prefix) => [prefix + NEIGHBOUR, `${prefix}${NEIGHBOUR}.${NEIGHBOUR}`]);
  const cut = oddities.filter((word) => word.toWellFormed().includes("\ufffd"));
  const inherited = hooks.filter((hook) => hook in Object.prototype);
  const decks = [inherited, tags, oddities, hooks, members, tags, oddities, properties].map(deck);
  const joined = () => pick(tags) + pick(pick([oddities, hooks]));
  const draws = [...decks, joined];
  const words = times(count, (at) => (draws[at % draws.length] as () => string)());
  return shuffled([...new Set([...prefixed, ...cut, "__proto__", "constructor", ...words])]);
}

function chance(seed: string) {
  const random = seededRandom(seed);
  const below = (limit: number) => Math.floor(random() * limit);
  const pick = <Item>(items: readonly Item[]) => items[below(items.length)] as Item;
  const shuffled = <Item>(items: readonly Item[]) =>
    items
      .map((item) => ({ item, rank: random() }))
      .sort((one, other) => one.rank - other.rank)
      .map(({ item }) => item);
  /** Deals each item once before it repeats any. */
  const deck = <Item>(items: readonly Item[]) => {
    let left: Item[] = [];
    return () => {
      if (left.length === 0) left = shuffled(items);
      return left.pop() as Item;
    };
  };
  return { below, pick, shuffled, deck };
}

const times = <Item>(length: number, make: (at: number) => Item) => Array.from({ length }, (_, at) => make(at));

const objectOf = (keys: readonly string[], value: () => string) =>
  `{${keys.map((key) => `${JSON.stringify(key)}:${value()}`)}}`;
