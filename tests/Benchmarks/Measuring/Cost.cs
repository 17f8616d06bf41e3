using System.Diagnostics;
using StreamCoord.Benchmarks.Machine;

namespace StreamCoord.Benchmarks.Measuring;

/// <summary>The elapsed time of some work, and the CPU time that the server and this process used meanwhile.</summary>
internal readonly record struct Cost(TimeSpan Elapsed, TimeSpan Cpu, TimeSpan ClientCpu)
{
    public double PercentOfCore => 100 * (Cpu / Elapsed);

    public static Cost Of(ProcessTree server, Action work)
    {
        TimeSpan cpuBefore = server.CpuTime();
        TimeSpan clientBefore = Environment.CpuUsage.TotalTime;
        long started = Stopwatch.GetTimestamp();
        work();
        (TimeSpan elapsed, TimeSpan clientCpu) = (Stopwatch.GetElapsedTime(started), Environment.CpuUsage.TotalTime - clientBefore);
        return new Cost(elapsed, server.CpuTime() - cpuBefore, clientCpu);
    }

    public static (T Result, Cost Cost) Of<T>(ProcessTree server, Func<T> work)
    {
        T result = default!;
        void Run() => result = work();
        Cost cost = Of(server, Run);
        return (result, cost);
    }
}
