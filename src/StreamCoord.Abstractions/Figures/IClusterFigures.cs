namespace StreamCoord.Figures;

/// <summary>The sizes, rates and lag of the whole cluster. Checks no permissions. Thread-safe.</summary>
internal interface IClusterFigures
{
    /// <summary>Returns a recent snapshot, which callers share. It lacks the figures of nodes that did not respond.</summary>
    Task<ClusterSnapshot> ReadAsync();

    /// <summary>Makes the next read take a new snapshot.</summary>
    void Invalidate();

    /// <summary>Returns the last hour or week of a topic, a group or, with neither, the cluster. The last point is the present.</summary>
    /// <exception cref="IOException">The stored samples are unavailable.</exception>
    Task<FigureSeries> ReadSeriesAsync(TopicId? topic, string? group, bool isWeek);
}

/// <summary>Points at equal steps, oldest first.</summary>
internal sealed record FigureSeries(int StepMs, IReadOnlyList<FigurePoint> Points);

/// <summary>One step of a series.</summary>
/// <param name="TimestampMs">The end of the step.</param>
/// <param name="Rates">The average over the step. For a share group, the three are completions, retries and failures.</param>
/// <param name="Level">The size in bytes, a group's lag in records, or a share group's depth.</param>
/// <param name="LagSeconds">A group's lag in time.</param>
internal readonly record struct FigurePoint(long TimestampMs, Throughput Rates, long Level, long LagSeconds)
{
    /// <summary>Whether the group had unread records of an unknown age. <see cref="LagSeconds"/> is then 0.</summary>
    public bool IsAgeUnknown { get; init; }

    /// <summary>Whether a leader has not reported its log. <see cref="Level"/> then lacks that partition.</summary>
    public bool IsPartial { get; init; }
}
