/**
 * Writes a page into `docs/api` for every module that the packages export, from its types and docstrings. The pages are
 * not checked in: `npm run docs:build` and `npm run docs:dev` write them first.
 */
import { join, relative } from "node:path";
import { Application, ReferenceType, ReflectionKind, type SignatureReflection, type TypeDocOptions } from "typedoc";
import { MarkdownPageEvent, MarkdownTheme, type PluginOptions } from "typedoc-plugin-markdown";
import { isInternal, publicModules, writeSourceProject } from "../scripts/lib/source-project.ts";
import { REPOSITORY, workspacePackages } from "../scripts/lib/workspace.ts";

const all = publicModules(workspacePackages());
const modules = all.filter((module) => !isInternal(module));

/** Signatures are shown with their types. Below them, only what the docstring adds is worth a line. */
class SignaturesTheme extends MarkdownTheme {
  override getRenderContext(...given: Parameters<MarkdownTheme["getRenderContext"]>) {
    const context = super.getRenderContext(...given);
    const { parametersTable, signatureReturns, typeParametersTable } = context.partials;
    context.partials.parametersTable = (parameters) =>
      parameters.some(({ comment }) => comment !== undefined) ? parametersTable(parameters) : "";
    context.partials.typeParametersTable = (parameters) =>
      parameters.some(({ comment }) => comment !== undefined) ? typeParametersTable(parameters) : "";
    context.partials.signatureReturns = (signature, options) =>
      signature.comment?.getTag("@returns") === undefined ? "" : signatureReturns(signature, options);
    context.partials.inheritance = () => "";
    return context;
  }
}

const content: TypeDocOptions = {
  entryPoints: modules.map(({ file }) => file),
  tsconfig: writeSourceProject(join(REPOSITORY, ".cache/api"), all),
  out: join(REPOSITORY, "docs/api"),
  name: "API",
  readme: "none",
  groupOrder: ["Functions", "Classes", "Interfaces", "Type Aliases", "Variables", "*"],
  disableSources: true,
  excludeExternals: true,
  excludeInternal: true,
  excludePrivate: true,
  logLevel: "Error",
};
const layout: PluginOptions = {
  entryFileName: "index",
  excludeScopesInPaths: true,
  flattenOutputFiles: true,
  hideBreadcrumbs: true,
  hidePageHeader: true,
  pageTitleTemplates: { module: "{name}" },
  expandParameters: true,
  useCodeBlocks: true,
  useCustomAnchors: true,
  ...{ classPropertiesFormat: "table", interfacePropertiesFormat: "table", typeAliasPropertiesFormat: "table" },
  ...{ parametersFormat: "table", typeDeclarationFormat: "table" },
  tableColumnSettings: { hideInherited: true, hideModifiers: true, hideOverrides: true, hideDefaults: true },
};

const app = await Application.bootstrapWithPlugins({
  plugin: ["typedoc-plugin-markdown"],
  router: "module",
  theme: "signatures",
  ...content,
  ...layout,
});
app.renderer.defineTheme("signatures", SignaturesTheme);
app.renderer.on(MarkdownPageEvent.END, (page) => {
  page.contents = (page.contents ?? "")
    // The table, if there is one, says so too.
    .replaceAll(/^#+ (Type )?Parameters$/gm, "")
    // Before the first of several alternatives.
    .replaceAll(/(?<=\| |=> |\()\\\| /g, "")
    // What has no docstring gets an empty cell, not a dash.
    .replaceAll(/(?<=\|) - (?=\|)/g, " ");
});

const project = await app.convert();
if (project === undefined) throw new Error("TypeDoc cannot read the packages. The messages above say why.");
for (const { specifier, file } of modules) {
  // TypeDoc calls a module by its path: `packages/core/src`.
  const path = relative(REPOSITORY, file).replaceAll("\\", "/");
  const module = project.getChildByName([path.replace(/(\/index)?\.ts$/, "")]);
  if (module === undefined) throw new Error(`TypeDoc has not read ${path}.`);
  module.name = specifier;
}
for (const reflection of project.getReflectionsByKind(
  ReflectionKind.CallSignature | ReflectionKind.ConstructorSignature,
)) {
  const signature = reflection as SignatureReflection;
  nameParameters(signature);
  // Overloads without a docstring get that of the first one, which readers have just seen.
  const [first] = signature.parent.signatures ?? [];
  if (first === signature || textOf(first) !== textOf(signature)) continue;
  for (const documented of [signature, ...(signature.parameters ?? [])])
    Object.assign(documented, { comment: undefined });
}
await app.generateOutputs(project);

/** Names parameters that the code takes apart at once. TypeDoc calls them `__namedParameters`. */
function nameParameters({ parameters = [] }: SignatureReflection): void {
  for (const parameter of parameters) {
    const type = parameter.type instanceof ReferenceType ? parameter.type.name : "options";
    if (parameter.name === "__namedParameters") parameter.name = type.charAt(0).toLowerCase() + type.slice(1);
  }
}

function textOf(signature: SignatureReflection | undefined): string {
  const { blockTags = [], summary = [] } = signature?.comment ?? {};
  return [...summary, ...blockTags.flatMap(({ content }) => content)].map(({ text }) => text).join("");
}
