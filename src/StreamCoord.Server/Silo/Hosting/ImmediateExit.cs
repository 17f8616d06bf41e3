using System.Runtime.InteropServices;

namespace StreamCoord.Silo.Hosting;

/// <summary>Ends the process without its shutdown handlers, which would wait for unfinished work.</summary>
internal static partial class ImmediateExit
{
    private const nint CurrentProcess = -1;

    public static void With(int code)
    {
        if (OperatingSystem.IsWindows())
        {
            _ = TerminateProcess(CurrentProcess, code);
        }
        else
        {
            Exit(code);
        }
    }

    [LibraryImport("libc", EntryPoint = "_exit")]
    private static partial void Exit(int code);

    [LibraryImport("kernel32")]
    private static partial int TerminateProcess(nint process, int code);
}
