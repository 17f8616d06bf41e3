using System.Globalization;
using System.Runtime.InteropServices;

namespace StreamCoord.Benchmarks.Machine;

/// <summary>Reads the total CPU time and memory of processes and their running descendants. Linux only. Thread-safe.</summary>
internal sealed partial class ProcessTree(params int[] rootIds)
{
    /// <summary>Reads the processes' CPU clocks, because /proc counts in ticks of 10 ms.</summary>
    public TimeSpan CpuTime() => TimeSpan.FromSeconds(Ids().Sum(CpuSeconds));

    public double ResidentMegabytes() => Megabytes("VmRSS:");

    public double PeakResidentMegabytes() => Megabytes("VmHWM:");

    private double Megabytes(string field) => Ids().Sum(id => ReadStatus(id, field)) * 1024 / 1e6;

    public List<int> Ids()
    {
        ILookup<long, int> children = Directory
            .EnumerateDirectories("/proc")
            .Select(path => int.TryParse(Path.GetFileName(path), out int id) ? id : 0)
            .Where(id => id > 0)
            .ToLookup(id => ReadStatus(id, "PPid:"));
        List<int> ids = [.. rootIds];
        for (int i = 0; i < ids.Count; i++)
        {
            ids.AddRange(children[ids[i]]);
        }
        return ids;
    }

    private static long ReadStatus(int id, string field)
    {
        try
        {
            string? line = File.ReadLines($"/proc/{id}/status").FirstOrDefault(line => line.StartsWith(field, StringComparison.Ordinal));
            return line is null ? 0 : long.Parse(line[field.Length..].Trim().Split(' ')[0], CultureInfo.InvariantCulture);
        }
        catch (IOException)
        {
            return 0; // The process has exited.
        }
    }

    private static double CpuSeconds(int id) =>
        GetCpuClock(id, out int clock) == 0 && GetTime(clock, out TimeSpec time) == 0 ? time.Seconds + (time.Nanoseconds / 1e9) : 0;

    [LibraryImport("libc", EntryPoint = "clock_getcpuclockid")]
    private static partial int GetCpuClock(int processId, out int clock);

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int GetTime(int clock, out TimeSpec time);

    private readonly record struct TimeSpec(long Seconds, long Nanoseconds);
}
