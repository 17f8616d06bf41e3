namespace StreamCoord.Figures;

/// <summary>The figures that mirrors and the tier record over time. Checks no permissions. Thread-safe.</summary>
internal interface IGaugeHistory
{
    /// <summary>Returns the last hour or week of each gauge. A point's level is -1 where it is unknown.</summary>
    /// <param name="names">Names from <see cref="GaugeNames"/>.</param>
    /// <param name="isWeek">Whether to return the week.</param>
    /// <exception cref="IOException">The stored samples are unavailable.</exception>
    Task<IReadOnlyList<FigureSeries>> ReadAsync(IReadOnlyList<string> names, bool isWeek);
}

/// <summary>The names of the gauges. Their hashes are stored.</summary>
internal static class GaugeNames
{
    /// <summary>The bytes of tiered topics on their leaders' disks.</summary>
    public const string TierLocal = "tier/local";

    /// <summary>The bytes in the tier.</summary>
    public const string TierRemote = "tier/remote";

    /// <summary>The bytes that are not yet uploaded.</summary>
    public const string TierPending = "tier/pending";

    /// <summary>A mirror's lag in offsets, with the rates of its topics.</summary>
    public static string OfMirror(string mirror) => $"mirror/{mirror}";
}
