/**
 * Nest's `ClassSerializerInterceptor` leaves out or masks the fields that a class hides with class-transformer. An object
 * of a class without methods arrives as a plain object, whose hidden fields would then reach the response. So such a class
 * has to be registered.
 */

/** Maximum number of classes that one search visits, because the function of a `@Type()` can create classes without end. */
const MAX_CLASSES = 1_000;

/** What this file uses of `MetadataStorage` of class-transformer. No public function tells the decorators of a class. */
interface Metadata {
  getStrategy(Class: unknown): string;
  getExcludedMetadatas(Class: unknown): readonly Decorator[];
  getExposedMetadatas(Class: unknown): readonly Decorator[];
  readonly _transformMetadatas: ByClassAndField<readonly Decorator[]>;
  readonly _typeMetadatas: ByClassAndField<TypeDecorator>;
}

/** Has only the decorators that a class declares itself, and not those of its superclasses. */
type ByClassAndField<Entry> = ReadonlyMap<unknown, ReadonlyMap<string, Entry>>;

interface Decorator {
  readonly propertyName?: string;
  readonly options?: {
    readonly groups?: readonly string[];
    readonly since?: number;
    readonly until?: number;
    readonly toClassOnly?: boolean;
    readonly toPlainOnly?: boolean;
  };
}

interface TypeDecorator {
  readonly typeFunction?: (help: { newObject: object; object: object; property: string }) => unknown;
  readonly reflectedType?: unknown;
  readonly options?: { readonly discriminator?: unknown };
}

/** Returns a function that says what the class with a prototype hides. Undefined if the application lacks class-transformer. */
export async function loadHiddenFields(): Promise<((prototype: object) => string | undefined) | undefined> {
  const metadata = await loadMetadata();
  return metadata && (({ constructor: Class }) => hiddenBy(metadata, Class));
}

async function loadMetadata(): Promise<Metadata | undefined> {
  try {
    // @ts-expect-error -- the package has no types for this file
    const { defaultMetadataStorage } = await import("class-transformer/cjs/storage.js");
    return defaultMetadataStorage;
  } catch (error) {
    if (/MODULE_NOT_FOUND$/.test(Object(error).code)) return undefined;
    throw error;
  }
}

/**
 * Follows `@Type()`, because the serializer applies the decorators of that class to whatever the field holds, also to a
 * plain row or an array of rows. The search looks at classes and not at values, so that a refusal does not depend on the
 * data. The codec remembers the classes that pass.
 */
function hiddenBy(metadata: Metadata, Class: unknown): string | undefined {
  // The loop also visits the entries that it adds, each of them once, so a cycle of types ends.
  const paths = new Map([[Class, ""]]);
  for (const [Holder, path] of paths) {
    const hidden = hiddenDirectlyBy(metadata, Holder);
    if (hidden !== undefined) return path + hidden;
    // The `@Type()` of a subclass replaces that of its superclass.
    for (const [field, decorator] of new Map(withInherited(metadata._typeMetadatas, Holder))) {
      const Type = classNamedBy(decorator, field);
      if (!isClass(Type) || paths.has(Type) || paths.size >= MAX_CLASSES) continue;
      paths.set(Type, `${path}gives its field ${field} the @Type() ${Type.name || "(anonymous)"}, which `);
    }
  }
  return undefined;
}

function hiddenDirectlyBy(metadata: Metadata, Class: unknown): string | undefined {
  if (metadata.getStrategy(Class) === "excludeAll") return "hides its fields with @Exclude()";
  const excluded = metadata
    .getExcludedMetadatas(Class)
    .find(({ options }) => options?.toPlainOnly || !options?.toClassOnly);
  if (excluded) return `hides its field ${excluded.propertyName} with @Exclude()`;
  // A `@Transform()` without a direction may be a mask too, but it looks like that of a DTO that trims its input.
  const masked = withInherited(metadata._transformMetadatas, Class)
    .flatMap(([, decorators]) => decorators)
    .find(({ options }) => options?.toPlainOnly);
  if (masked) return `changes its field ${masked.propertyName} in responses with @Transform()`;
  const limited = metadata
    .getExposedMetadatas(Class)
    .find(({ options = {} }) => options.groups?.length || (options.since ?? options.until) !== undefined);
  return limited && `shows its field ${limited.propertyName} only to some groups or versions`;
}

/** The entries of a class and of its superclasses, those of the superclasses first. */
function withInherited<Entry>(entries: ByClassAndField<Entry>, Class: unknown): [field: string, entry: Entry][] {
  return isClass(Class) ? [...withInherited(entries, Object.getPrototypeOf(Class)), ...(entries.get(Class) ?? [])] : [];
}

/** The class whose decorators the serializer applies to a field, as far as it is known without the data. */
function classNamedBy({ options, reflectedType, typeFunction }: TypeDecorator, property: string): unknown {
  // With a discriminator, the serializer uses the class of each value, which the codec checks by itself.
  if (options?.discriminator) return undefined;
  if (!typeFunction) return reflectedType;
  try {
    return typeFunction({ newObject: {}, object: {}, property });
  } catch {
    // The function chooses the class by the data, and has failed for the empty object. The program is not at fault.
    return undefined;
  }
}

function isClass(value: unknown): value is new () => object {
  return typeof value === "function" && value.prototype !== undefined;
}
