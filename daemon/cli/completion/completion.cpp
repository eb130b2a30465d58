#include "daemon/cli/completion/expectation.hpp"
#include "daemon/cli/completion/known_names.hpp"
#include "daemon/cli/framework/command.hpp"
#include "daemon/cli/framework/grammar/commands.hpp"

#include <unistd.h>

#include <format>
#include <string>
#include <utility>

// The scripts only pass the line to `quorumd completion SHELL --line LINE`, so they stay right after an upgrade. The
// first line of the answer is `files` or `words`, and each further line is a candidate. Its standard input is
// empty, so that it asks for no password.
namespace quorumd::cli {
namespace {

/// bash replaces only the end of a word after `:` or `=`, which it passes as $2. So it gets the text to append.
constexpr std::string_view bash_script = R"sh(# bash completion for quorumd, made by 'quorumd completion bash'
_quorumd() {
  local answer rest
  mapfile -t answer < <("${1/#\~\//$HOME/}" completion bash --line "${COMP_LINE:0:COMP_POINT}" </dev/null 2>/dev/null)
  COMPREPLY=()
  for rest in "${answer[@]:1}"; do COMPREPLY+=("$2$rest"); done
  if [[ ${answer[0]-} == files ]]; then
    compopt -o default
  elif [[ ${#COMPREPLY[@]} -eq 1 && ${COMPREPLY[0]} == */ ]]; then
    compopt -o nospace
  fi
}
complete -F _quorumd quorumd
)sh";

constexpr std::string_view zsh_script = R"sh(#compdef quorumd
# zsh completion for quorumd, made by 'quorumd completion zsh'
_quorumd() {
  local -a answer described
  local typed="${words[1,CURRENT-1]} $QIPREFIX$PREFIX" one
  answer=("${(@f)$(${(Q)words[1]/#\~\//$HOME/} completion zsh --line "$typed" </dev/null 2>/dev/null)}")
  if [[ $answer[1] == files ]]; then
    compset -P '--*='
    _files
    return
  fi
  for one in "${(@)answer[2,-1]}"; do
    if [[ $one == *$'\t'* ]]; then
      described+=("${one/$'\t'/:}")
    elif [[ $one == */ ]]; then
      compadd -S '' -- "$one"
    else
      compadd -- "$one"
    fi
  done
  (( ! $#described )) || _describe quorumd described
  (( compstate[nmatches] ))
}
if [[ $funcstack[1] == _quorumd ]]; then _quorumd "$@"; else compdef _quorumd quorumd; fi
)sh";

constexpr std::string_view fish_script = R"sh(# fish completion for quorumd, made by 'quorumd completion fish'
function __quorumd_complete
    set -l program (string replace -r '^~/' $HOME/ -- (commandline -opc)[1])
    set -l answer ($program completion fish --line (commandline -cp | string collect) </dev/null 2>/dev/null)
    if test "$answer[1]" = files
        __fish_complete_path (commandline -ct)
    else
        string join \n -- $answer[2..-1]
    end
end
complete -c quorumd -f -a '(__quorumd_complete)'
)sh";

/// A name lookup, or a FIFO in the place of a certificate, must not freeze the user's shell.
constexpr unsigned completion_seconds_max = 3;

/// Whether the word can stand on a command line as it is. Other keys could break the answer's lines or the terminal.
bool is_printable_word(std::string word) {
  std::erase(word, '\\');
  return is_utf8(word) && escaped_text(word) == word;
}

std::string completions_of(const typed_line& line, bool for_bash) {
  expectation e = expected_after(line, all_commands());
  for (std::string& name : known_names(e)) e.words.push_back({std::move(name)});
  std::string out = e.files ? "files\n" : "words\n";
  for (const candidate& c : e.words) {
    if (!c.word.starts_with(e.begun) || !is_printable_word(c.word)) continue;
    if (for_bash)
      out += line.quoted_for_bash(std::string_view(c.word).substr(e.begun.size()));
    else
      out += e.before + c.word + (c.help.empty() ? "" : "\t" + std::string(c.help));
    out += '\n';
  }
  return out;
}

int run_completion(const invocation& in) {
  const std::string& shell = in.argument(0);
  if (shell != "bash" && shell != "zsh" && shell != "fish")
    return complain(usage(std::format("completion: expected bash, zsh or fish, and got {}", shown(shell))));
  if (!in.has("line")) return print(shell == "bash" ? bash_script : shell == "zsh" ? zsh_script : fish_script);
  ::alarm(completion_seconds_max);
  return print(completions_of(typed_line(in.text("line")), shell == "bash"));
}

} // namespace

command_spec completion_command() {
  return {.name = "completion",
          .summary = "print a script that completes this command line in a shell",
          .arguments = {{"bash|zsh|fish"}},
          .options = {{"line", "TEXT", option_kind::text, "for the script: print what can follow this command line"}},
          .details = "The script completes commands, options and contexts. It asks the cluster for keys, members and\n"
                     "keyspaces, with the options that stand before the cursor, and never asks for a password.\n"
                     "\n"
                     "The Debian package installs these scripts. The examples install them by hand.",
          .examples = {"source <(quorumd completion bash)", "quorumd completion zsh > \"${fpath[1]}/_quorumd\"",
                       "quorumd completion fish > ~/.config/fish/completions/quorumd.fish"},
          .run = run_completion,
          .common = {.endpoints = false, .timeout = false, .output = false}};
}

} // namespace quorumd::cli
