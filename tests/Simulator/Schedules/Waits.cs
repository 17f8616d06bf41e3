using StreamCoord.Simulator.Workloads;

namespace StreamCoord.Simulator.Schedules;

/// <summary>Waits for what whole silos must achieve, and fails the schedule if they take too long.</summary>
internal static class Waits
{
    private const int LimitMs = 120_000;

    /// <summary>Waits until a function no longer describes something that is missing.</summary>
    public static async Task UntilAsync(this World world, Func<string?> findMissing)
    {
        for (double endMs = world.NowMs + LimitMs; findMissing() is { } missing; await world.DelayAsync(200))
        {
            if (world.NowMs > endMs)
            {
                world.Fail($"After {LimitMs} ms, {missing}");
            }
        }
    }

    /// <summary>The current round may have begun earlier, so each workload must finish two.</summary>
    public static Task AwaitProgressAsync(this World world, IEnumerable<Workload> workloads)
    {
        Dictionary<Workload, int> before = workloads.ToDictionary(workload => workload, workload => workload.RoundCount);
        return world.UntilAsync(() => Describe(before.Keys.Where(each => each.RoundCount <= before[each] + 1), "makes no progress"));
    }

    public static Task EndAsync(this World world, params Workload[] workloads)
    {
        Array.ForEach(workloads, workload => workload.IsEnding = true);
        return world.UntilAsync(() => Describe(workloads.Where(each => !each.HasEnded), "cannot finish"));
    }

    private static string? Describe(IEnumerable<Workload> late, string state) =>
        late.FirstOrDefault()?.Client is { } client ? $"{client} {state}. Last: {client.LastAttempt}" : null;
}
