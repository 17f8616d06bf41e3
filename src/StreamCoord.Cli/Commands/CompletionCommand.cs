using System.CommandLine;

namespace StreamCoord.Cli.Commands;

/// <summary>Prints a shell completion script, which calls this tool for suggestions.</summary>
internal static class CompletionCommand
{
    private const string Bash = """
        _streamcoord() {
            local line=${COMP_LINE}
            mapfile -t COMPREPLY < <(streamcoord "[suggest:${COMP_POINT}]" "$line" 2>/dev/null | grep -- "^${COMP_WORDS[COMP_CWORD]}")
        }
        complete -F _streamcoord streamcoord
        """;

    private const string Zsh = """
        _streamcoord() {
            local -a found
            found=("${(@f)$(streamcoord "[suggest:${CURSOR}]" "$BUFFER" 2>/dev/null)}")
            compadd -a found
        }
        compdef _streamcoord streamcoord
        """;

    private const string Fish = """
        complete -c streamcoord -a '(streamcoord "[suggest:"(commandline -C)"]" (commandline) 2>/dev/null)'
        """;

    private const string PowerShell = """
        Register-ArgumentCompleter -Native -CommandName streamcoord -ScriptBlock {
            param($word, $line, $position)
            streamcoord "[suggest:$position]" "$line" 2>$null | Where-Object { $_ -like "$word*" } |
                ForEach-Object { [System.Management.Automation.CompletionResult]::new($_, $_, 'ParameterValue', $_) }
        }
        """;

    public static Command Create()
    {
        var scripts = new Dictionary<string, string>
        {
            ["bash"] = Bash,
            ["zsh"] = Zsh,
            ["fish"] = Fish,
            ["powershell"] = PowerShell,
        };
        Argument<string> shell = new Argument<string>("shell") { Description = $"{string.Join(", ", scripts.Keys)}." }.AcceptOnlyFromAmong([
            .. scripts.Keys,
        ]);
        var command = new Command("completion", "Print a completion script, for 'source <(streamcoord completion bash)'.") { shell };
        command.SetAction(parsed =>
        {
            parsed.InvocationConfiguration.Output.WriteLine(scripts[parsed.GetValue(shell)!]);
            return ExitCodes.Done;
        });
        return command;
    }
}
