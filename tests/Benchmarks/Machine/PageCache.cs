using Microsoft.Win32.SafeHandles;
using StreamCoord.TestSupport;

namespace StreamCoord.Benchmarks.Machine;

/// <summary>
/// Some VMs return free memory to their host within seconds, and the next write to it costs up to ten times as much. A long-running
/// server does not pay that, because its page cache reuses memory. A benchmark would measure what the previous workload left.
/// </summary>
internal static class PageCache
{
    // More than any workload writes.
    private const double BytesPerSecond = 1.2e9;

    /// <summary>Uses and frees enough memory for the writes of a measurement. The file is deleted before it is written to disk.</summary>
    public static void PrepareFor(TimeSpan duration) => PrepareFor((long)(BytesPerSecond * duration.TotalSeconds));

    public static void PrepareFor(long sizeBytes)
    {
        using var directory = new TemporaryDirectory();
        using SafeFileHandle file = File.OpenHandle(directory.Combine("memory"), FileMode.CreateNew, FileAccess.Write);
        byte[] bytes = new byte[1024 * 1024];
        for (long position = 0; position < sizeBytes; position += bytes.Length)
        {
            RandomAccess.Write(file, bytes, position);
        }
    }
}
