using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace StreamCoord.Log.Storage;

/// <summary>The calls .NET does not offer: flushes that report errors, and non-blocking access to the page cache.</summary>
internal static partial class Posix
{
    private const int ReadOnlyFlag = 0;
    private const int InterruptedError = 4;
    private const int NoWaitFlag = 8;
    private const int WouldBlockError = 11;
    private const int NoAccess = 0;
    private const int SharedMapping = 1;
    private const int NormalAdvice = 0;
    private const int RandomAdvice = 1;
    private const int WriteAndWaitFlags = 7;
    private const int DontNeedAdvice = 4;
    private const int SetFlagsCommand = 4;
    private const int MacFullFlush = 51;
    private const int InvalidArgumentError = 22;
    private const int UnknownControlError = 25;
    private const int MacNotSupportedError = 45;
    private const int CacheStatCall = 451;
    private const int CurrentDirectory = -100;
    private const uint BirthTimeField = 0x800;
    private const int SyncFlag = 4;
    private const long OverlayType = 0x794c7630;

    private static readonly bool HasCacheStat = Environment.OSVersion.Version >= new Version(6, 5);
    private static readonly int DirectFlag = RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? 0x10000 : 0x4000;
    private static readonly int OpenFilesResource = OperatingSystem.IsLinux() ? 7 : 8;

    /// <summary>Writes with O_DIRECT, on Linux. Returns false if any of the bytes may not have been written.</summary>
    public static bool TryWriteDirectly(SafeFileHandle handle, ReadOnlySpan<byte> pages, long position)
    {
        if (
            RuntimeInformation.ProcessArchitecture is not (Architecture.X64 or Architecture.Arm64)
            || Control(handle, SetFlagsCommand, DirectFlag) != 0
        )
        {
            return false;
        }
        bool isWritten = WriteAt(handle, pages, pages.Length, position) == pages.Length;
        return Control(handle, SetFlagsCommand, 0) == 0 ? isWritten : throw LastError("fcntl");
    }

    public static SafeFileHandle OpenDirectory(string path)
    {
        int descriptor = Open(path, ReadOnlyFlag);
        return descriptor >= 0 ? new SafeFileHandle(descriptor, ownsHandle: true) : throw LastError($"open of directory '{path}'");
    }

    public static void Flush(SafeFileHandle handle)
    {
        if (OperatingSystem.IsMacOS() && FlushDriveCache(handle))
        {
            return;
        }
        while (Fsync(handle) != 0)
        {
            ThrowUnlessInterrupted("fsync");
        }
    }

    public static void FlushData(SafeFileHandle handle)
    {
        while (Fdatasync(handle) != 0)
        {
            ThrowUnlessInterrupted("fdatasync");
        }
    }

    /// <summary>Calls sync_file_range, unless the kernel or a sandbox lacks it. Only on 64-bit Linux.</summary>
    public static void WriteOut(SafeFileHandle handle, long position, int sizeBytes)
    {
        // A size of 0 would mean the rest of the file. Without flags, the call does nothing, and so consumes no error of a write.
        if (sizeBytes == 0 || SyncRange(handle, position, sizeBytes, flags: 0) != 0)
        {
            return;
        }
        while (SyncRange(handle, position, sizeBytes, WriteAndWaitFlags) != 0)
        {
            ThrowUnlessInterrupted("sync_file_range");
        }
    }

    /// <summary>Like <see cref="WriteOut"/>, with msync. The mapping is never accessed.</summary>
    public static void WriteOutMapped(SafeFileHandle handle, long position, int sizeBytes)
    {
        long start = position / Environment.SystemPageSize * Environment.SystemPageSize;
        nint lengthBytes = (nint)(position - start + sizeBytes);
        // Without a mapping, the flush that follows writes the range.
        if (Map(0, lengthBytes, NoAccess, SharedMapping, handle, start) is not -1 and var address)
        {
            IOException? failure = SyncMapping(address, lengthBytes, SyncFlag) == 0 ? null : LastError("msync");
            _ = Unmap(address, lengthBytes);
            if (failure is not null)
            {
                throw failure;
            }
        }
    }

    /// <summary>Whether a file is on overlayfs. Only on 64-bit Linux.</summary>
    public static bool IsOnOverlay(SafeFileHandle handle)
    {
        // struct statfs has 120 bytes, and begins with the type.
        Span<long> status = stackalloc long[16];
        return ReadFileSystem(handle, status) == 0 && status[0] == OverlayType;
    }

    public static void AllowReadAhead(SafeFileHandle handle, bool isAllowed) =>
        _ = Advise(handle, 0, 0, isAllowed ? NormalAdvice : RandomAdvice);

    /// <summary>Asks the kernel to drop a file's flushed pages from the page cache: all, or those before a position.</summary>
    public static void Evict(SafeFileHandle handle, long endPosition = 0) => _ = Advise(handle, 0, (nint)endPosition, DontNeedAdvice);

    /// <summary>
    /// Reads from the page cache only (RWF_NOWAIT). Returns the bytes read, or a negative value if none are cached or the kernel or file
    /// system lacks support.
    /// </summary>
    public static unsafe nint ReadCached(SafeFileHandle handle, Span<byte> buffer, long position)
    {
        fixed (byte* start = buffer)
        {
            var vector = new IoVector(start, (nuint)buffer.Length);
            return ReadVector(handle, &vector, 1, position, NoWaitFlag);
        }
    }

    /// <summary>See <see cref="IFilePages.CountUncachedBytes"/>. The mapping exists only for mincore and is never accessed.</summary>
    public static long CountUncachedBytes(SafeFileHandle handle, long position, int sizeBytes, bool needsMapping)
    {
        int pageBytes = Environment.SystemPageSize;
        long start = position / pageBytes * pageBytes;
        nint lengthBytes = (nint)(position - start + sizeBytes);
        int count = (int)((lengthBytes + pageBytes - 1) / pageBytes);
        // cachestat, from Linux 6.5, needs no mapping. It has the same number on all 64-bit processors, and its first result is the count.
        Span<long> counts = stackalloc long[5];
        if (HasCacheStat && !needsMapping && CountCached(CacheStatCall, handle, [start, lengthBytes], counts, flags: 0) == 0)
        {
            return (count - counts[0]) * pageBytes;
        }
        Span<byte> pages = count <= 4096 ? stackalloc byte[count] : new byte[count];
        nint address = Map(0, lengthBytes, NoAccess, SharedMapping, handle, start);
        if (address == -1)
        {
            return (long)count * pageBytes;
        }
        int cachedCount = FindResident(address, lengthBytes, pages) == 0 ? pages.Count((byte)1) : 0;
        _ = Unmap(address, lengthBytes);
        return (long)(count - cachedCount) * pageBytes;
    }

    /// <summary>Calls sendfile. Returns the bytes sent, or 0 if the socket is full.</summary>
    public static int Send(SafeFileHandle handle, SafeSocketHandle socket, long position, int sizeBytes)
    {
        nint sentBytes = SendFile(socket, handle, ref position, sizeBytes);
        return sentBytes >= 0 ? (int)sentBytes
            : Marshal.GetLastPInvokeError() is WouldBlockError or InterruptedError ? 0
            : throw LastError("sendfile");
    }

    /// <summary>The maximum number of open files of this process (RLIMIT_NOFILE).</summary>
    public static long ReadFileLimit()
    {
        Span<nuint> softAndHard = stackalloc nuint[2];
        return GetLimit(OpenFilesResource, softAndHard) == 0 ? long.CreateSaturating(softAndHard[0]) : long.MaxValue;
    }

    /// <summary>A file's birth time, or null if the kernel or the file system has none. Only on Linux.</summary>
    public static DateTimeOffset? ReadBirthTime(string path)
    {
        // struct statx: the mask of filled fields comes first, and the seconds and nanoseconds of stx_btime are at byte 80.
        Span<byte> status = stackalloc byte[256];
        try
        {
            return Statx(CurrentDirectory, path, 0, BirthTimeField, status) == 0 && (BitConverter.ToUInt32(status) & BirthTimeField) != 0
                ? DateTimeOffset.FromUnixTimeSeconds(BitConverter.ToInt64(status[80..])).AddTicks(BitConverter.ToUInt32(status[88..]) / 100)
                : null;
        }
        catch (EntryPointNotFoundException)
        {
            // musl has statx from version 1.2.5.
            return null;
        }
    }

    // On macOS, fsync leaves the data in the drive's cache. Returns false if the file system lacks F_FULLFSYNC, as network shares do.
    private static bool FlushDriveCache(SafeFileHandle handle)
    {
        while (Control(handle, MacFullFlush) == -1)
        {
            if (Marshal.GetLastPInvokeError() is MacNotSupportedError or UnknownControlError or InvalidArgumentError)
            {
                return false;
            }
            ThrowUnlessInterrupted("F_FULLFSYNC");
        }
        return true;
    }

    private static void ThrowUnlessInterrupted(string call)
    {
        if (Marshal.GetLastPInvokeError() != InterruptedError)
        {
            throw LastError(call);
        }
    }

    private static IOException LastError(string call)
    {
        int error = Marshal.GetLastPInvokeError();
        return new IOException($"{call}: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "preadv2", SetLastError = true)]
    private static unsafe partial nint ReadVector(SafeFileHandle handle, IoVector* vectors, int count, long position, int flags);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Fsync(SafeFileHandle handle);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int Control(SafeFileHandle handle, int command);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int Control(SafeFileHandle handle, int command, int argument);

    [LibraryImport("libc", EntryPoint = "pwrite")]
    private static partial nint WriteAt(SafeFileHandle handle, ReadOnlySpan<byte> bytes, nint sizeBytes, long position);

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int Fdatasync(SafeFileHandle handle);

    [LibraryImport("libc", EntryPoint = "sync_file_range", SetLastError = true)]
    private static partial int SyncRange(SafeFileHandle handle, long position, long sizeBytes, int flags);

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(SafeFileHandle handle, nint position, nint lengthBytes, int advice);

    [LibraryImport("libc", EntryPoint = "sendfile", SetLastError = true)]
    private static partial nint SendFile(SafeSocketHandle socket, SafeFileHandle handle, ref long position, nint sizeBytes);

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial nint CountCached(nint call, SafeFileHandle handle, ReadOnlySpan<long> range, Span<long> counts, nint flags);

    [LibraryImport("libc", EntryPoint = "mmap")]
    private static partial nint Map(nint address, nint lengthBytes, int access, int flags, SafeFileHandle handle, long position);

    [LibraryImport("libc", EntryPoint = "mincore")]
    private static partial int FindResident(nint address, nint lengthBytes, Span<byte> pages);

    [LibraryImport("libc", EntryPoint = "msync", SetLastError = true)]
    private static partial int SyncMapping(nint address, nint lengthBytes, int flags);

    [LibraryImport("libc", EntryPoint = "fstatfs")]
    private static partial int ReadFileSystem(SafeFileHandle handle, Span<long> status);

    [LibraryImport("libc", EntryPoint = "munmap")]
    private static partial int Unmap(nint address, nint lengthBytes);

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    private static partial int GetLimit(int resource, Span<nuint> softAndHard);

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int directory, string path, int flags, uint fields, Span<byte> status);

    private readonly unsafe struct IoVector(byte* start, nuint lengthBytes)
    {
        public readonly byte* Start = start;

        public readonly nuint LengthBytes = lengthBytes;
    }
}
