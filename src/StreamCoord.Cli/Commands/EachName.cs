using System.CommandLine;

namespace StreamCoord.Cli.Commands;

/// <summary>Lets a command take several names.</summary>
internal static class EachName
{
    public static Argument<string[]> Argument(string name) =>
        new(name) { Description = "One or more names.", Arity = ArgumentArity.OneOrMore };

    /// <summary>Runs an action for each name in order. The first failure ends the command, and leaves the later names alone.</summary>
    public static CommandLine.CommandAction Run(Argument<string[]> names, Func<Invocation, string, Task> action) =>
        async call =>
        {
            foreach (string name in call.Value(names).Distinct())
            {
                await action(call, name);
            }
            return ExitCodes.Done;
        };
}
