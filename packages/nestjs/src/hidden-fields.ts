/**
 * Nest's `ClassSerializerInterceptor` leaves out the fields that a class hides with class-transformer. An object of a class
 * without methods arrives as a plain object, whose hidden fields would then reach the response. So such a class has to be
 * registered.
 */

/** What this file uses of `MetadataStorage` of class-transformer. No public function tells the decorators of a class. */
interface Metadata {
  getStrategy(Class: unknown): string;
  getExcludedMetadatas(Class: unknown): readonly Decorator[];
  getExposedMetadatas(Class: unknown): readonly Decorator[];
}

interface Decorator {
  readonly propertyName?: string;
  readonly options?: {
    readonly groups?: readonly string[];
    readonly since?: number;
    readonly until?: number;
    readonly toClassOnly?: boolean;
  };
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

function hiddenBy(metadata: Metadata, Class: unknown): string | undefined {
  if (metadata.getStrategy(Class) === "excludeAll") return "hides its fields with @Exclude()";
  const excluded = metadata.getExcludedMetadatas(Class).find(({ options }) => !options?.toClassOnly);
  if (excluded) return `hides its field ${excluded.propertyName} with @Exclude()`;
  const limited = metadata
    .getExposedMetadatas(Class)
    .find(({ options = {} }) => options.groups?.length || (options.since ?? options.until) !== undefined);
  return limited && `shows its field ${limited.propertyName} only to some groups or versions`;
}
