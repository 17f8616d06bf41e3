using System.Diagnostics;
using System.Text;
using StreamCoord.Cli.Output;

namespace StreamCoord.Cli.Tests;

/// <summary>Runs the tool in this process.</summary>
internal static class Tool
{
    public static async Task<ToolResult> RunAsync(string[] arguments, string input = "")
    {
        using var bytes = new MemoryStream();
        await using var output = new StreamWriter(bytes) { NewLine = "\n", AutoFlush = true };
        using var errors = new StringWriter { NewLine = "\n" };
        int code = await RunUntilAsync(arguments, output, errors, input, CancellationToken.None, bytes);
        return new ToolResult(code, Encoding.UTF8.GetString(bytes.ToArray()), errors.ToString()) { Bytes = bytes.ToArray() };
    }

    /// <summary>Runs the tool in a terminal whose user answers every question with one key.</summary>
    public static Task<ToolResult> AnswerAsync(Uri silo, string line, char key) => AnswerAsync(silo, line, () => key);

    public static async Task<ToolResult> AnswerAsync(Uri silo, string line, Func<char> readKey)
    {
        using StringWriter output = new(),
            errors = new();
        var terminal = new Terminal(output, errors, () => Stream.Null, IsInteractive: false, TimeProvider.System) { ReadKey = readKey };
        int code = await CommandLine.RunAsync([.. line.Split(' '), "--url", $"{silo}"], terminal, CancellationToken.None);
        return new ToolResult(code, output.ToString(), errors.ToString());
    }

    /// <summary>Runs another program, or a shell that runs the tool. Kills it on cancellation.</summary>
    public static async Task<ToolResult> RunProcessAsync(ProcessStartInfo start, CancellationToken stop)
    {
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        using Process process = Process.Start(start)!;
        await using CancellationTokenRegistration kill = stop.Register(() => process.Kill(entireProcessTree: true));
        string[] printed = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(stop), process.StandardError.ReadToEndAsync(stop));
        await process.WaitForExitAsync(stop);
        return new ToolResult(process.ExitCode, printed[0], printed[1]);
    }

    /// <summary>Runs the tool until it exits or is cancelled.</summary>
    public static Task<int> RunUntilAsync(
        string[] arguments,
        TextWriter output,
        TextWriter errors,
        string input,
        CancellationToken stop,
        Stream? bytes = null
    ) =>
        CommandLine.RunAsync(
            arguments,
            new Terminal(output, errors, () => new MemoryStream(Encoding.UTF8.GetBytes(input)), IsInteractive: false, TimeProvider.System)
            {
                Bytes = bytes ?? Stream.Null,
            },
            stop
        );
}

/// <summary>The result of a run.</summary>
internal sealed record ToolResult(int Code, string Out, string Error)
{
    /// <summary>The raw standard output.</summary>
    public byte[] Bytes { get; init; } = [];

    /// <summary>The lines of its standard output.</summary>
    public string[] Lines => Out.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Asserts that the tool succeeded.</summary>
    public ToolResult Done()
    {
        Assert.True(Code == ExitCodes.Done, $"It ended with {Code}: {Error}{Out}");
        return this;
    }
}
