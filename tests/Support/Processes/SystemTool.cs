using System.Diagnostics;

namespace StreamCoord.TestSupport.Processes;

/// <summary>Runs short-lived system commands, such as <c>ip</c> and <c>mount</c>.</summary>
public static class SystemTool
{
    /// <summary>
    /// Runs a command and throws with its standard error if it fails. Standard output is not read, because a server started by the command
    /// would keep the pipe open.
    /// </summary>
    public static Task RunAsync(string path, params string[] arguments) => RunWithInputAsync("", path, arguments);

    /// <summary>Runs a command with the given standard input and throws if it fails.</summary>
    public static async Task RunWithInputAsync(string input, string path, params string[] arguments)
    {
        if (await TryRunAsync(input, path, arguments) is { } problem)
        {
            throw new InvalidOperationException($"{path} {string.Join(' ', arguments)} {problem}");
        }
    }

    /// <summary>Runs a command. Returns null on success, otherwise the error.</summary>
    public static Task<string?> TryRunAsync(string path, params string[] arguments) => TryRunAsync("", path, arguments);

    private static async Task<string?> TryRunAsync(string input, string path, string[] arguments)
    {
        var start = new ProcessStartInfo(path, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = "/",
        };
        Process process;
        try
        {
            process = Process.Start(start)!;
        }
        catch (System.ComponentModel.Win32Exception failure)
        {
            return $"cannot be run: {failure.Message}";
        }
        using (process)
        {
            await process.StandardInput.WriteAsync(input);
            process.StandardInput.Close();
            await process.WaitForExitAsync();
            return process.ExitCode == 0 ? null : $"ended with {process.ExitCode}: {await process.StandardError.ReadToEndAsync()}";
        }
    }
}
