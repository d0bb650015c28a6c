"""Writes a program's man page and bash completion from the program's --help, so neither can drift."""
import argparse
import dataclasses
import itertools
import re
import subprocess
import textwrap
from pathlib import Path

PROGRAMS = {
    "gyred": (8, "broker for the Kafka protocol, on io_uring"),
    "gyre_load": (1, "load generator for Kafka brokers and echo servers"),
    "gyre_log": (1, "dump, verify and repair the logs of gyred or Apache Kafka"),
}


@dataclasses.dataclass
class Entry:
    """One or more flags with their explanation."""
    term: str
    text: str

    def names(self) -> list[str]:
        return re.findall(r"--\w+", self.term)

    def choices(self) -> list[str]:
        if self.term.endswith(("=true", "=false")) or self.text.endswith(("(true)", "(false)")):
            return ["true", "false"]
        words = r"((?:[\w-]+, )*[\w-]+ or [\w-]+)"
        found = re.search(rf"(?:^|\[|: ){words}(?:; live\]|\]| \(\w+\))?$", self.text)
        return re.split(", | or ", found[1]) if found else []


def entries_of(text: str) -> list[Entry]:
    pattern = r"^  (--\S+(?: \S+)*)(.*(?:\n {4,}.*)*)"
    return [Entry(term, " ".join(rest.split())) for term, rest in re.findall(pattern, text, re.M)]


def commands_of(text: str) -> list[str]:
    found = re.match(r"Usage: \w+ ((?:\w+\|)+\w+)", text)
    return found[1].split("|") if found else []


def roff(text: str) -> str:
    special = {"\\": r"\e", "-": r"\-", "'": r"\(aq", "`": r"\(ga", "^": r"\(ha", "~": r"\(ti"}
    escaped = "".join(special.get(each, each) if each.isascii() else rf"\[u{ord(each):04X}]" for each in text)
    return re.sub(r"^\.", r"\\&.", escaped, flags=re.M)


def roff_paragraph(paragraph: str) -> list[str]:
    if not paragraph.startswith(" "):
        heading, _, body = paragraph.partition("\n")
        if body.startswith(" "):
            return [".SS " + roff(heading.rstrip(":")), *roff_paragraph(body)]
        return [".PP", roff(paragraph)]
    lines = []
    parts = re.split(r"\n(?=  \S)", paragraph)
    for are_flags, group in itertools.groupby(parts, lambda part: part.startswith("  --")):
        text = "\n".join(group)
        if are_flags:
            lines += [f".TP\n\\fB{roff(entry.term)}\\fR\n{roff(entry.text)}" for entry in entries_of(text)]
        else:
            lines += [".PP", ".EX", roff(textwrap.dedent(text)), ".EE"]
    return lines


def man_page(name: str, text: str) -> str:
    section, summary = PROGRAMS[name]
    lines = [f'.TH {name.upper()} {section} "" Gyre', ".nr HY 0", ".nh", ".ad l",
             ".SH NAME", rf"{name} \- {summary}", ".SH DESCRIPTION"]
    for paragraph in re.split(r"\n\n+", text.strip()):
        lines += roff_paragraph(paragraph)
    lines += [".SH SEE ALSO", *(f".BR {other} ({PROGRAMS[other][0]})," for other in PROGRAMS if other != name),
              "and the manual in", ".IR share/doc/gyred ,", "under /usr or /opt/gyre."]
    return "\n".join(lines)


def completion(name: str, text: str) -> str:
    entries = entries_of(text)
    flags = " ".join(sorted({flag for entry in entries for flag in entry.names()} | {"--help"}))
    cases = "\n".join(f"    {'|'.join(entry.names())}) words='{' '.join(entry.choices())}' ;;"
                      for entry in entries if entry.choices())
    return f"""\
# Generated from {name} --help.
_{name}() {{
  local word=${{COMP_WORDS[COMP_CWORD]}} previous=${{COMP_WORDS[COMP_CWORD - 1]}} flag='' words=''
  # Bash splits --flag=value into three words.
  if [[ $word == = ]]; then
    flag=$previous word=''
  elif [[ $previous == = ]]; then
    flag=${{COMP_WORDS[COMP_CWORD - 2]}}
  elif [[ $word == -* ]]; then
    words='{flags}'
    compopt -o nospace 2>/dev/null
  elif ((COMP_CWORD == 1)); then
    words='{" ".join(commands_of(text))}'
  fi
  case $flag in
{cases}
  esac
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$word")
}}
complete -o default -F _{name} {name}"""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path)
    parser.add_argument("share", type=Path, help="the directory that gets man/ and bash-completion/")
    arguments = parser.parse_args()
    name = arguments.program.name
    text = subprocess.check_output([arguments.program, "--help"], encoding="utf-8")
    if not entries_of(text):
        parser.error(f"{name} --help has no line that begins with two spaces and a flag")
    section = PROGRAMS[name][0]
    for path, content in ((f"man/man{section}/{name}.{section}", man_page(name, text)),
                          (f"bash-completion/completions/{name}", completion(name, text))):
        (arguments.share / path).parent.mkdir(parents=True, exist_ok=True)
        (arguments.share / path).write_text(content + "\n")


if __name__ == "__main__":
    main()
