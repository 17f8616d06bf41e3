using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace StreamCoord.Silo.Kerberos;

/// <summary>Gives secret bytes a path, for a library that reads only files. They are on no disk, and end with this. Linux only.</summary>
internal sealed partial class MemoryFile : IDisposable
{
    private const uint CloseOnExec = 1;

    private readonly SafeFileHandle _file;

    /// <exception cref="IOException">The system refuses it.</exception>
    public MemoryFile(ReadOnlySpan<byte> content)
    {
        int descriptor = Create("keytab", CloseOnExec);
        if (descriptor < 0)
        {
            throw new IOException($"memfd_create failed: {Marshal.GetLastPInvokeErrorMessage()}.");
        }
        (_file, Path) = (new SafeFileHandle(descriptor, ownsHandle: true), $"/proc/self/fd/{descriptor}");
        RandomAccess.Write(_file, content, fileOffset: 0);
    }

    public string Path { get; }

    public void Dispose() => _file.Dispose();

    [LibraryImport("libc", EntryPoint = "memfd_create", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Create(string name, uint flags);
}
