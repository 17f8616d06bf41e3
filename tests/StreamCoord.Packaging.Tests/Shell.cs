using System.Diagnostics;
using System.Text;

namespace StreamCoord.Packaging.Tests;

/// <summary>Runs programs in one directory, with additional environment variables.</summary>
internal sealed class Shell(string directory, params (string Name, string Value)[] variables)
{
    public Process Start(string program, params string[] arguments) => Start(redirectsInput: false, program, arguments);

    public Process Start(bool redirectsInput, string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = directory,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = redirectsInput,
            StandardOutputEncoding = Encoding.UTF8,
        };
        // A build node that outlives its command would keep the output open.
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        foreach ((string name, string value) in variables)
        {
            start.Environment[name] = value;
        }
        return Process.Start(start)!;
    }

    /// <summary>Returns the output of a program that must succeed.</summary>
    public async Task<string> RunAsync(string program, params string[] arguments)
    {
        (int code, string output) = await TryRunAsync(program, arguments);
        Assert.True(code == 0, $"{program} {string.Join(' ', arguments)} exited with {code}:\n{output}");
        return output;
    }

    public async Task<(int Code, string Output)> TryRunAsync(string program, params string[] arguments)
    {
        using Process process = Start(program, arguments);
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(10));
        using CancellationTokenRegistration kill = limit.Token.Register(() => process.Kill(entireProcessTree: true));
        string[] output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync();
        return (process.ExitCode, string.Concat(output));
    }
}
