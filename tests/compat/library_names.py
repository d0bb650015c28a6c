"""Turns the declarations of a release's headers into lines of C++ that compile while the declarations last.

Only record.py needs this module, and with it Debian's python3-clang-19.
"""
import itertools
import re
from pathlib import Path

from clang.cindex import AccessSpecifier, CursorKind, Index, RefQualifierKind, TranslationUnit, TypeKind

from library import Use, failing_uses

# No package ships these folders, and Bazel hides them from other repositories.
PRIVATE_FOLDERS = ("engine/broker/", "engine/storage/")
CLASSES = (CursorKind.CLASS_DECL, CursorKind.STRUCT_DECL, CursorKind.UNION_DECL)
ALIASES = (CursorKind.TYPE_ALIAS_DECL, CursorKind.TYPEDEF_DECL)
TEMPLATES = (CursorKind.CLASS_TEMPLATE, CursorKind.FUNCTION_TEMPLATE, CursorKind.TYPE_ALIAS_TEMPLATE_DECL,
             CursorKind.CONCEPT_DECL)
FUNCTIONS = (CursorKind.FUNCTION_DECL, CursorKind.CXX_METHOD, CursorKind.CONSTRUCTOR)
MEMBERS = (CursorKind.CXX_METHOD, CursorKind.FUNCTION_TEMPLATE, CursorKind.FIELD_DECL, CursorKind.VAR_DECL, *ALIASES)
TEMPLATE_ARGUMENTS = {CursorKind.TEMPLATE_TYPE_PARAMETER: "int", CursorKind.TEMPLATE_NON_TYPE_PARAMETER: "2"}
REFERENCES = {RefQualifierKind.NONE: "", RefQualifierKind.LVALUE: "&", RefQualifierKind.RVALUE: "&&"}


def spelled(type_):
    # Abseil's inline namespace differs between distributions.
    return re.sub(r"absl::(debian\d+|lts_\d+)::", "absl::", type_.get_canonical().spelling)


def value(type_):
    return f"Value<{spelled(type_)}>()"


def gives(expression, type_):
    return f"static_assert(Gives<decltype({expression}), {type_}>);"


def children(cursor, *kinds):
    return [child for child in cursor.get_children() if child.kind in kinds]


def has_default(parameter):
    return any(token.spelling == "=" for token in parameter.get_tokens())


def calls(function, scope):
    """A call with all arguments, and a call without those that have a default."""
    parameters = list(function.get_arguments())
    for given in parameters, [each for each in parameters if not has_default(each)]:
        arguments = ", ".join(value(each.type) for each in given)
        if function.kind == CursorKind.CONSTRUCTOR:
            yield f"using T = decltype(new {scope}({arguments}));"
            continue
        owner = f"{scope}::"
        if function.kind == CursorKind.CXX_METHOD and not function.is_static_method():
            reference = REFERENCES[function.type.get_ref_qualifier()] or "&"
            owner = f"Value<{'const ' * function.is_const_method()}{scope}{reference}>()."
        yield gives(f"{owner}{function.spelling}({arguments})", spelled(function.result_type))


def virtual_functions(class_):
    """The functions that a derived class may override, by their declarations."""
    found = {}
    for base in children(class_, CursorKind.CXX_BASE_SPECIFIER):
        found |= virtual_functions(base.type.get_canonical().get_declaration())
    for method in children(class_, CursorKind.CXX_METHOD):
        if method.is_virtual_method():
            parameters = ", ".join(spelled(each.type) for each in method.get_arguments())
            found[f"{method.spelling}({parameters}){' const' * method.is_const_method()}"] = method
    return {head: method for head, method in found.items() if not children(method, CursorKind.CXX_FINAL_ATTR)}


def derivations(class_, name):
    virtual = virtual_functions(class_)
    if not virtual or children(class_, CursorKind.CXX_FINAL_ATTR):
        return
    overrides = {head: f"auto {head} -> {spelled(method.result_type)} override;" for head, method in virtual.items()}
    needed = " ".join(overrides[head] for head, method in virtual.items() if method.is_pure_virtual_method())
    yield f'struct D : {name} {{ {needed} }}; static_assert(!__is_abstract(D), "a new function has no default");'
    yield f"struct D : {name} {{ {' '.join(overrides.values())} }};"


def inherited(base, member):
    return f"struct D : {base} {{ using {base}::{member.spelling}; }};"


def uses_of_class(class_, name):
    yield name, f"static_assert(sizeof({name}) > 0);"
    for base in children(class_, CursorKind.CXX_BASE_SPECIFIER):
        if base.access_specifier == AccessSpecifier.PUBLIC:
            yield name, gives(f"Value<{name}*>()", spelled(base.type) + "*")
    fields = children(class_, CursorKind.FIELD_DECL)
    if (fields and all(each.access_specifier == AccessSpecifier.PUBLIC for each in fields)
            and not children(class_, CursorKind.CONSTRUCTOR, CursorKind.CXX_BASE_SPECIFIER)):
        # Designated initializers depend on the order of the fields.
        initializers = ", ".join(f".{each.spelling} = {value(each.type)}" for each in fields
                                 if each.type.get_canonical().kind != TypeKind.CONSTANTARRAY)
        yield name, f"using T = decltype({name}{{{initializers}}});"
    yield from ((name, code) for code in derivations(class_, name))
    for member in class_.get_children():
        is_protected = member.access_specifier == AccessSpecifier.PROTECTED
        is_public = member.access_specifier == AccessSpecifier.PUBLIC
        if member.kind in MEMBERS and (is_protected or (is_public and member.kind in TEMPLATES)):
            if "<" not in member.spelling and not children(class_, CursorKind.CXX_FINAL_ATTR):
                yield f"{name}::{member.spelling}", inherited(name, member)
        elif is_public and member.kind not in TEMPLATES:
            yield from uses_of(member, name)


def uses_of_template(template, name):
    yield name, f"using {name};"
    if template.kind == CursorKind.CLASS_TEMPLATE:
        arguments = ", ".join(TEMPLATE_ARGUMENTS[each.kind] for each in children(template, *TEMPLATE_ARGUMENTS))
        for member in children(template, *MEMBERS):
            if member.access_specifier != AccessSpecifier.PRIVATE and "<" not in member.spelling:
                yield f"{name}::{member.spelling}", inherited(f"{name}<{arguments}>", member)


def uses_of(cursor, scope):
    """Yields pairs of a qualified name and a line of C++."""
    name = f"{scope}::{cursor.spelling}"
    if cursor.semantic_parent != cursor.lexical_parent and cursor.semantic_parent.kind != CursorKind.NAMESPACE:
        return  # The definition of a member that its class has declared.
    if cursor.kind in CLASSES and cursor.is_definition() and not cursor.is_anonymous():
        yield from uses_of_class(cursor, spelled(cursor.type))
    elif cursor.kind == CursorKind.ENUM_DECL:
        for constant in children(cursor, CursorKind.ENUM_CONSTANT_DECL):
            yield f"{name}::{constant.spelling}", f"using T = decltype({name}::{constant.spelling});"
    elif cursor.kind in ALIASES:
        yield name, f"using T = {name};"
    elif cursor.kind in TEMPLATES:
        yield from uses_of_template(cursor, name)
    elif cursor.kind in FUNCTIONS and not cursor.is_deleted_method():
        if cursor.kind != CursorKind.CONSTRUCTOR or not cursor.semantic_parent.is_abstract_record():
            yield from ((name, code) for code in calls(cursor, scope))
    elif cursor.kind in (CursorKind.FIELD_DECL, CursorKind.VAR_DECL):
        is_array = cursor.type.get_canonical().kind == TypeKind.CONSTANTARRAY
        yield name, f"using T = decltype({name});" if is_array else gives(name, spelled(cursor.type))


def declarations(cursor, scope=""):
    """Yields each declaration of Gyre's namespaces with its scope."""
    for child in cursor.get_children():
        if child.kind != CursorKind.NAMESPACE:
            if scope:
                yield child, scope
        elif (scope or child.spelling == "gyre") and not re.search("^$|internal|detail", child.spelling):
            yield from declarations(child, f"{scope}::{child.spelling}".removeprefix("::"))


def in_order_of_inclusion(headers):
    ordered = {}

    def add(header):
        if header in headers and header not in ordered:
            for included in re.findall(r'^#include "(.*)"', headers[header].read_text(), re.M):
                add(included)
            ordered[header] = None
    for header in sorted(headers):
        add(header)
    return list(ordered)


def uses_of_release(source: Path, built: Path) -> list[Use]:
    generated = {str(path.relative_to(built)): path for path in built.glob("proto/*.h")}
    headers = generated | {str(path.relative_to(source)): path
                           for folder in ("engine", "proto") for path in (source / folder).rglob("*.h")
                           if not str(path.relative_to(source)).startswith(PRIVATE_FOLDERS)}
    found = {header: [Use(header, header, "")] for header in in_order_of_inclusion(headers)}
    header_of = {str(path): header for header, path in headers.items()}
    text = "".join(f"#include <{header}>\n" for header in found)
    unit = Index.create().parse("all.cc", ["-std=c++20", f"-I{source}", f"-I{built}"], [("all.cc", text)],
                                TranslationUnit.PARSE_SKIP_FUNCTION_BODIES)
    for cursor, scope in declarations(unit.cursor):
        header = header_of[cursor.location.file.name]
        # The fields of generated messages follow Kafka's schemas, and are too many.
        pairs = itertools.islice(uses_of(cursor, scope), 1 if header in generated else None)
        found[header] += [Use(header, name, code) for name, code in pairs]
    for header, path in headers.items():
        found[header] += [Use(header, name, rf"#ifndef {name}\n#error the macro is gone\n#endif")
                          for name in re.findall(r"^#define (GYRE_\w*[^\W_])\b", path.read_text(), re.M)]
    uses = list(dict.fromkeys(use for each in found.values() for use in each))
    # A line that the release itself refuses is no promise: a template may refuse `int`, for example.
    while refused := failing_uses(uses, [source, built]):
        for use, error in refused.items():
            print(f"left out: {use.name}: {error}")
        uses = [use for use in uses if use not in refused]
    return uses
