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
            string[] all = [.. call.Value(names).Distinct()];
            foreach ((int done, string name) in all.Index())
            {
                try
                {
                    await action(call, name);
                }
                catch (CliException failure) when (all.Length > 1)
                {
                    throw new CliException(
                        failure.ExitCode,
                        $"{name}: {failure.Message}\nThe command stopped there, after {done} of {all.Length} names."
                    );
                }
            }
            return ExitCodes.Done;
        };
}
