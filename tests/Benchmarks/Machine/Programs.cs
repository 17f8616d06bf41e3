using System.Diagnostics;

namespace StreamCoord.Benchmarks.Machine;

/// <summary>Runs the programs that people measure with.</summary>
internal static class Programs
{
    /// <summary>Runs a command of the shell to its end, and returns its output.</summary>
    public static string Run(string command)
    {
        var start = new ProcessStartInfo("sh", ["-ec", command]) { RedirectStandardOutput = true, RedirectStandardError = true };
        using Process process = Process.Start(start)!;
        Task<string> errors = process.StandardError.ReadToEndAsync();
        string output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return process.ExitCode == 0 ? output : throw new InvalidOperationException($"'{command}' failed: {output}{errors.Result}");
    }
}
