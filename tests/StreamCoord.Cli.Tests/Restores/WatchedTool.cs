using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Tests.Restores;

/// <summary>Runs the tool in a terminal, and acts at an exact point of its progress.</summary>
internal static class WatchedTool
{
    /// <summary>Presses Ctrl-C once the first batches of a restore have been read.</summary>
    public static async Task InterruptAsync(Uri silo, string line)
    {
        using var stop = new CancellationTokenSource();
        ToolResult result = await RunAsync(silo, line, "Restoring:", stop.Cancel, stop.Token);
        Assert.Contains("Run the same command to resume", result.Error);
        Assert.Equal(ExitCodes.Interrupted, result.Code);
    }

    /// <summary>Calls <paramref name="act"/> when the tool first shows a text.</summary>
    public static async Task<ToolResult> RunAsync(Uri silo, string line, string text, Action act, CancellationToken stop)
    {
        using var errors = new Watcher(text, act);
        var terminal = new Terminal(TextWriter.Null, errors, () => Stream.Null, IsInteractive: true, TimeProvider.System);
        int code = await CommandLine.RunAsync([.. line.Split(' '), "--url", $"{silo}"], terminal, stop);
        return new ToolResult(code, "", errors.ToString());
    }

    private sealed class Watcher(string text, Action act) : StringWriter
    {
        public override void Write(string? value)
        {
            if (value?.Contains(text) == true && !ToString().Contains(text))
            {
                act();
            }
            base.Write(value);
        }
    }
}
