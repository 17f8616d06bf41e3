using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using StreamCoord.Benchmarks.Measuring;
using StreamCoord.TestSupport;

namespace StreamCoord.Benchmarks.Machine;

/// <summary>Uses the disk of the temporary directory, which also holds the servers' data, through plain system calls.</summary>
internal static partial class BareDisk
{
    /// <summary>Appends to a new file and calls fdatasync after each write.</summary>
    public static Latencies Append(int sizeBytes, Limit limit)
    {
        using var directory = new TemporaryDirectory();
        using SafeFileHandle file = File.OpenHandle(directory.Combine("bare"), FileMode.CreateNew, FileAccess.Write);
        byte[] bytes = new byte[sizeBytes];
        var latencies = new Latencies();
        while (limit.AllowsMore(latencies.Count))
        {
            long started = Stopwatch.GetTimestamp();
            RandomAccess.Write(file, bytes, (long)latencies.Count * sizeBytes);
            Flush(file);
            latencies.Add(Stopwatch.GetElapsedTime(started));
        }
        return latencies;
    }

    /// <summary>The bytes that a directory's device has written.</summary>
    public static long ReadWrittenBytes(string directory)
    {
        const int DeviceField = 2;
        const int PathField = 4;
        const int WrittenSectorsField = 6;
        string device = File.ReadLines("/proc/self/mountinfo")
            .Select(line => line.Split(' '))
            .Where(mount => $"{directory}/".StartsWith($"{mount[PathField].TrimEnd('/')}/", StringComparison.Ordinal))
            .MaxBy(mount => mount[PathField].Length)![DeviceField];
        string[] counters = File.ReadAllText($"/sys/dev/block/{device}/stat").Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return 512 * long.Parse(counters[WrittenSectorsField], CultureInfo.InvariantCulture);
    }

    public static void Flush(SafeFileHandle file)
    {
        if (FlushData(file) != 0)
        {
            throw new Win32Exception();
        }
    }

    /// <summary>Completes pending writes and deletions, so that they do not slow the next measurement.</summary>
    [LibraryImport("libc", EntryPoint = "sync")]
    public static partial void FlushAll();

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int FlushData(SafeFileHandle file);
}
