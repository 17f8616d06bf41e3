using System.Runtime.InteropServices;

namespace StreamCoord.Silo.Hosting;

/// <summary>Keeps other users of the machine from reading what the silo writes: records, znodes and hashes of passwords.</summary>
internal static partial class FilePermissions
{
    private const uint NobodyElse = 0b000_111_111;

    /// <summary>Sets the umask so that directories are created with mode 700 and files with 600.</summary>
    public static void Restrict()
    {
        if (!OperatingSystem.IsWindows())
        {
            _ = SetUserMask(NobodyElse);
        }
    }

    [LibraryImport("libc", EntryPoint = "umask")]
    private static partial uint SetUserMask(uint mask);
}
