/** The parts of a CycloneDX document that are used here; see https://cyclonedx.org/docs/1.5/json/. */
export interface BillOfMaterials {
  readonly bomFormat: string;
  readonly specVersion: string;
  readonly metadata: { readonly component: Component };
  readonly components: readonly Component[];
  readonly dependencies: readonly Edge[];
}

interface Component {
  readonly "bom-ref": string;
  readonly name: string;
  readonly group?: string;
  readonly version: string;
  readonly purl: string;
  readonly scope?: string;
  readonly properties?: readonly { readonly name: string; readonly value: string }[];
}

interface Edge {
  readonly ref: string;
  readonly dependsOn?: readonly string[];
}

/** npm marks development dependencies of the lock file with this property. */
const DEVELOPMENT = "cdx:npm:package:development";

/**
 * Makes the bill of one package from the output of `npm sbom`. That output describes the whole repository; the bill
 * keeps what the package depends on, directly or not. Development dependencies are removed here, because
 * `npm sbom --omit dev` also omits packages that are a development dependency of one package and a real one of
 * another.
 *
 * @param name with its scope
 * @param bundled names of development dependencies whose code is bundled into the package
 * @throws Error if `npm sbom` does not list the package
 */
export function billOf(name: string, bill: BillOfMaterials, bundled: ReadonlySet<string>): BillOfMaterials {
  const own = bill.components.find(({ purl }) => nameIn(purl) === name);
  if (own === undefined) throw new Error(`npm sbom does not list ${name}.`);
  const shipped = bill.components.filter((each) => !isForDevelopment(each) || bundled.has(nameIn(each.purl)));
  const shippedRefs = new Set(shipped.map((each) => each["bom-ref"]));
  const there = new Set([own["bom-ref"]]);
  for (const from of there) {
    const { dependsOn = [] } = bill.dependencies.find(({ ref }) => ref === from) ?? {};
    for (const ref of dependsOn) if (shippedRefs.has(ref)) there.add(ref);
  }
  const components = shipped.filter((each) => each !== own && there.has(each["bom-ref"])).map(asInstalled);
  return {
    ...bill,
    metadata: { ...bill.metadata, component: asInstalled(own) },
    components,
    dependencies: bill.dependencies
      .filter(({ ref }) => there.has(ref))
      .map(({ ref, dependsOn = [] }) => ({ ref, dependsOn: dependsOn.filter((other) => there.has(other)) })),
  };
}

function isForDevelopment({ properties = [] }: Component): boolean {
  return properties.some((property) => property.name === DEVELOPMENT);
}

function asInstalled(component: Component): Component {
  const properties = (component.properties ?? []).filter((property) => property.name !== DEVELOPMENT);
  return { ...component, ...nameParts(nameIn(component.purl)), scope: "required", properties };
}

/** npm uses the folder's name instead of the package's name in a workspace. */
function nameParts(name: string): { group?: string; name: string } {
  const [, group, rest] = /^(@[^/]+)\/(.+)$/.exec(name) ?? [];
  return group === undefined || rest === undefined ? { name } : { group, name: rest };
}

function nameIn(purl: string): string {
  return decodeURIComponent(purl.slice("pkg:npm/".length, purl.lastIndexOf("@")));
}
