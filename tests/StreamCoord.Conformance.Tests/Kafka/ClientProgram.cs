using System.Diagnostics;
using StreamCoord.TestSupport;

namespace StreamCoord.Conformance.Tests.Kafka;

/// <summary>Runs a client program to completion.</summary>
internal static class ClientProgram
{
    private static readonly TimeSpan Limit = RealTime.Limit(seconds: 180);

    /// <summary>
    /// Runs a program with the given input lines and returns its output lines. Throws with its standard error if it fails.
    /// </summary>
    public static async Task<string[]> RunAsync(IEnumerable<string> input, string program, params string[] arguments)
    {
        using Process process = Process.Start(
            new ProcessStartInfo(program, arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            }
        )!;
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        Task<string> errors = process.StandardError.ReadToEndAsync();
        try
        {
            await process.StandardInput.WriteAsync(string.Concat(input.Select(line => line + "\n")));
            process.StandardInput.Close();
            await process.WaitForExitAsync().WaitAsync(Limit);
        }
        finally
        {
            if (!process.HasExited)
            {
                process.Kill();
            }
        }
        return process.ExitCode == 0
            ? (await output).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            : throw new InvalidOperationException(
                $"{program} {string.Join(' ', arguments)} ended with code {process.ExitCode}: {await errors}"
            );
    }

    /// <summary>Runs kafkajs_client.js. See that file for the arguments.</summary>
    public static Task<string[]> RunKafkajsAsync(IEnumerable<string> input, params string[] arguments) =>
        RunAsync(input, "node", [Path.Combine(AppContext.BaseDirectory, "kafkajs", "kafkajs_client.js"), .. arguments]);
}
