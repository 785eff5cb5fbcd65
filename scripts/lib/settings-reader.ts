import { isPropertySignatureDeclaration, isSetAccessorDeclaration } from "typescript/ast/is";
import {
  API,
  type Checker,
  type Symbol as Declaration,
  type Project,
  SignatureKind,
  SymbolFlags,
  type Type,
  TypeFlags,
} from "typescript/sync";

/** A value that users set. */
export interface Setting {
  readonly name: string;
  /** As in the source, without `undefined`. */
  readonly type: string;
  readonly isRequired: boolean;
  /** The docstring without its last sentence, `Default …`. */
  readonly text: string;
  /** What that sentence says; undefined without one. */
  readonly default: string | undefined;
}

/** An object of settings. */
export interface SettingsObject {
  /** The name of the type, or of the setting that has this object. */
  readonly name: string;
  readonly text: string;
  readonly settings: readonly Setting[];
  /** The objects in this one. */
  readonly objects: readonly SettingsObject[];
}

/** A function that is exported, and the types of the options that it takes. */
export interface FunctionOptions {
  readonly name: string;
  readonly options: readonly SettingsObject[];
}

const FORMAT_WITHOUT_TRUNCATION = 1;

/**
 * Reads settings from exported types. The type checker resolves them, so it does not matter in which file or package a
 * setting is declared. Dispose it to end the compiler.
 */
export class SettingsReader implements Disposable {
  readonly #api = new API();
  readonly #project: Project;
  readonly #checker: Checker;
  /** A line for each setting whose docstring lacks something. */
  readonly problems: string[] = [];

  /** @param tsconfig absolute path of the project that contains the modules */
  constructor(tsconfig: string) {
    const project = this.#api.createSnapshot({ openProjects: [tsconfig] }).getConfiguredProject(tsconfig);
    if (project === undefined) throw new Error(`The compiler cannot open ${tsconfig}.`);
    this.#project = project;
    this.#checker = project.checker;
  }

  /** The settings of an exported type that is complete: every setting has a default, which its docstring names. */
  settings(file: string, name: string): SettingsObject {
    const found = this.#export(file, name);
    return this.#object(found, this.#checker.getDeclaredTypeOfSymbol(found), { name, isComplete: true });
  }

  /**
   * The options of an exported type, each with the first paragraph of its docstring.
   *
   * @param omitted options that get no row
   */
  options(file: string, name: string, omitted: readonly string[]): Setting[] {
    const type = this.#checker.getDeclaredTypeOfSymbol(this.#export(file, name));
    return this.#checker
      .getPropertiesOfType(type)
      .filter((property) => !omitted.includes(property.name))
      .map((property) => this.#summary(property))
      .sort((a, b) => a.name.localeCompare(b.name, "en"));
  }

  /** The exported functions whose names match, with the options that callers pass. */
  functions(file: string, name: RegExp): FunctionOptions[] {
    return this.#exports(file)
      .filter((declaration) => name.test(declaration.name) && (declaration.flags & SymbolFlags.Function) !== 0)
      .map((declaration) => ({ name: declaration.name, options: this.#optionsOf(declaration) }));
  }

  [Symbol.dispose](): void {
    this.#api.close();
  }

  #export(file: string, name: string): Declaration {
    const found = this.#exports(file).find((declaration) => declaration.name === name);
    if (found === undefined) throw new Error(`${file} exports no ${name}.`);
    return found;
  }

  #exports(file: string): Declaration[] {
    const source = this.#project.program.getSourceFile(file);
    const module = source && this.#checker.getSymbolAtLocation(source);
    if (module === undefined) throw new Error(`${file} is no module of the project.`);
    return this.#checker
      .getExportsOfModule(module)
      .map((each) => ((each.flags & SymbolFlags.Alias) === 0 ? each : this.#checker.getAliasedSymbol(each)));
  }

  #optionsOf(declaration: Declaration): SettingsObject[] {
    const signatures = this.#checker.getSignaturesOfType(this.#typeOf(declaration), SignatureKind.Call);
    const parameters = signatures.flatMap((each) => each.getParameters());
    const accepted = parameters.flatMap((each) => alternatives(this.#typeOf(each)));
    const types = accepted.filter((each) => this.#isData(each));
    // An overload can accept more for an option, such as a list of URLs.
    const overloaded = accepted.flatMap((each) => (each.isIntersectionType() ? this.#properties(each) : []));
    const widened = (setting: Setting): Setting => {
      const texts = overloaded.filter(({ name }) => name === setting.name).map((each) => this.#typeText(each));
      return { ...setting, type: texts.find((text) => text.startsWith(`${setting.type} | `)) ?? setting.type };
    };
    const named = new Map(types.map((each) => [(each.getAliasSymbol() ?? each.getSymbol()) as Declaration, each]));
    return [...named]
      .map(([symbol, each]) => this.#object(symbol, each, { name: symbol.name, isComplete: false }))
      .map((object) => ({ ...object, settings: object.settings.map(widened) }))
      .sort((a, b) => a.name.localeCompare(b.name, "en"));
  }

  /** @param isComplete whether every setting has a default; otherwise those that are not optional are required */
  #object(
    described: Declaration,
    type: Type,
    { name, isComplete }: { name: string; isComplete: boolean },
  ): SettingsObject {
    const settings: Setting[] = [];
    const objects: SettingsObject[] = [];
    for (const property of this.#properties(type)) {
      const propertyType = this.#typeOf(property);
      const isOptional = alternatives(propertyType).some(isUndefined) || (property.flags & SymbolFlags.Optional) !== 0;
      const inner = this.#dataIn(propertyType);
      // What may be left out has a default of its own, and so a row, whose docstring is not repeated above the object.
      if (inner === undefined || isOptional) {
        settings.push(this.#setting(name, property, !isComplete && !isOptional));
      }
      if (inner !== undefined) {
        const source = isOptional ? (inner.getSymbol() as Declaration) : property;
        objects.push(this.#object(source, inner, { name: property.name, isComplete: isComplete && !isOptional }));
      }
    }
    return { name, text: inOneLine(described.getDocumentationComment(this.#checker)), settings, objects };
  }

  /** The compiler lists what a type inherits first. Readers look for its own settings, such as `node`, at the top. */
  #properties(type: Type): readonly Declaration[] {
    const properties = this.#checker.getPropertiesOfType(type);
    const fileOf = (declaration: Declaration | undefined) => declaration?.declarations?.[0]?.path;
    const file = fileOf(type.getSymbol());
    const isInherited = (property: Declaration) => Number(fileOf(property) !== file);
    return properties.toSorted((a, b) => isInherited(a) - isInherited(b));
  }

  #setting(owner: string, property: Declaration, isRequired: boolean): Setting {
    const [text, fallback] = splitDefault(inOneLine(property.getDocumentationComment(this.#checker)));
    const where = `${owner}.${property.name}`;
    if (text === "") this.problems.push(`${where} has no docstring.`);
    if (!isRequired && fallback === undefined) {
      this.problems.push(`${where}: end its docstring with "Default …." or "Default: none."`);
    }
    const type = this.#typeText(property);
    return { name: property.name, type, isRequired, text, default: fallback };
  }

  /** An option by the first paragraph of its docstring, in which further sentences may follow the default. */
  #summary(property: Declaration): Setting {
    const [paragraph = ""] = property.getDocumentationComment(this.#checker).split(/\n\s*\n/);
    const text = inOneLine(paragraph);
    if (text === "") this.problems.push(`The option ${property.name} has no docstring.`);
    const [sentence = "", fallback = "none"] = /(?:^| )Default:? (.+?)\.(?= [A-Z]|$)/.exec(text) ?? [];
    const { name } = property;
    return {
      name,
      type: this.#typeText(property),
      isRequired: false,
      text: text.replace(sentence, ""),
      default: fallback,
    };
  }

  /** As written: the compiler would spell out types of Node.js, and sort alternatives in an order of its own. */
  #typeText(property: Declaration): string {
    // A setter can accept more than the getter returns.
    const declared = property.declarations?.at(-1)?.resolve(this.#project);
    const typed = declared && isSetAccessorDeclaration(declared) ? declared.parameters[0] : undefined;
    const written = declared && isPropertySignatureDeclaration(declared) ? declared.type : typed?.type;
    const text =
      written?.getText() ?? this.#checker.typeToString(this.#typeOf(property), undefined, FORMAT_WITHOUT_TRUNCATION);
    return text
      .replaceAll(/\s+/g, " ")
      .replace(/ \| undefined$/, "")
      .replace(/^\((.*)\)$/, "$1")
      .replace(/^\| /, "");
  }

  #typeOf(declaration: Declaration): Type {
    const type = this.#checker.getTypeOfSymbol(declaration);
    if (type === undefined) throw new Error(`The compiler knows no type of ${declaration.name}.`);
    return type;
  }

  /** The object of settings that a property has, if it has one and nothing else but a function that returns it. */
  #dataIn(type: Type): Type | undefined {
    const others = alternatives(type).filter((each) => !isUndefined(each) && !this.#isFunction(each));
    const [only] = others;
    // `Partial<LeaseOptions>` refers to the options of another factory, which has its own table.
    if (only === undefined || others.length > 1 || only.getAliasSymbol()?.name === "Partial") return undefined;
    return this.#isData(only) ? only : undefined;
  }

  /** Whether a type is an object with settings, rather than one with methods, which users implement. */
  #isData(type: Type): boolean {
    if (!this.#isObject(type)) return false;
    const properties = this.#checker.getPropertiesOfType(type);
    if (properties.some(({ flags }) => (flags & SymbolFlags.Method) !== 0)) return false;
    // The methods of a client are often a level below.
    return properties.some((each) => !this.#isObject(this.#typeOf(each)) || this.#isData(this.#typeOf(each)));
  }

  #isObject(type: Type): boolean {
    return (type.flags & TypeFlags.Object) !== 0 && !this.#checker.isArrayLikeType(type);
  }

  #isFunction(type: Type): boolean {
    return this.#checker.getSignaturesOfType(type, SignatureKind.Call).length > 0;
  }
}

function alternatives(type: Type): readonly Type[] {
  return type.isUnionType() ? (type.getTypes() ?? []) : [type];
}

function isUndefined(type: Type): boolean {
  return (type.flags & TypeFlags.Undefined) !== 0;
}

function inOneLine(comment: string): string {
  return comment.replaceAll(/\s+/g, " ").trim();
}

/** By convention the default is the last sentence: `Default 500.` or `Default: none.` */
function splitDefault(text: string): [text: string, fallback: string | undefined] {
  const at = text.search(/(?<=^| )Default:? (?!.* Default:? )/);
  if (at === -1) return [text, undefined];
  return [text.slice(0, at).trimEnd(), text.slice(at).replace(/^Default:? (.*)\.$/, "$1")];
}
