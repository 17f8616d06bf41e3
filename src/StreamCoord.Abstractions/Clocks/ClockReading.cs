namespace StreamCoord.Clocks;

/// <summary>
/// A reading of the silo's clocks. Computes the age of a timestamp even if the wall clock has been adjusted since. Immutable.
/// </summary>
/// <remarks>
/// The reading holds the wall clock's offset before each adjustment, and uses the offset that is closest to the timestamp. An adjustment
/// therefore never makes a past timestamp older. It can make it younger, by at most the size of the adjustment. A timestamp from a clock
/// that runs ahead never gets an age above the distance by which it is ahead.
/// </remarks>
public readonly struct ClockReading
{
    private readonly long[]? _earlierSettingsMs;

    /// <summary>Creates a reading that includes earlier clock adjustments.</summary>
    /// <param name="nowMs">The wall clock, milliseconds since 1970.</param>
    /// <param name="steadyMs">The steady clock, milliseconds since 1970.</param>
    /// <param name="earlierSettingsMs">The earlier offsets of the wall clock from the steady clock.</param>
    internal ClockReading(long nowMs, long steadyMs, long[]? earlierSettingsMs)
    {
        (NowMs, SteadyMs, _earlierSettingsMs) = (nowMs, steadyMs, earlierSettingsMs);
    }

    /// <summary>The wall clock, for displayed or stored timestamps. Milliseconds since 1970.</summary>
    public long NowMs { get; }

    /// <summary>
    /// The monotonic clock, for in-memory deadlines. Milliseconds since 1970, anchored to the wall clock at process start.
    /// </summary>
    public long SteadyMs { get; }

    /// <summary>
    /// How far the wall clock would be ahead of <see cref="NowMs"/> under its highest offset. 0 if it was never set back.
    /// </summary>
    public long SetBackMs
    {
        get
        {
            long latestMs = Math.Max(NowMs, SteadyMs + BehindLastRunMs);
            foreach (long settingMs in _earlierSettingsMs ?? [])
            {
                latestMs = Math.Max(latestMs, SteadyMs + settingMs);
            }
            return BeyondDrift(latestMs - NowMs);
        }
    }

    /// <summary>How far the wall clock would lag <see cref="NowMs"/> under its lowest offset. 0 if it was never set forward.</summary>
    public long SetForwardMs
    {
        get
        {
            long earliestMs = NowMs;
            foreach (long settingMs in _earlierSettingsMs ?? [])
            {
                earliestMs = Math.Min(earliestMs, SteadyMs + settingMs);
            }
            return BeyondDrift(NowMs - earliestMs);
        }
    }

    /// <summary>How far the wall clock at startup was before the end of the silo's last run; 0 if it was not.</summary>
    internal long BehindLastRunMs { get; init; }

    /// <summary>Creates a reading without clock adjustments.</summary>
    public static implicit operator ClockReading(long nowMs) => FromInt64(nowMs);

    /// <summary>Creates a reading without clock adjustments.</summary>
    public static ClockReading FromInt64(long nowMs) => new(nowMs, nowMs, null);

    /// <summary>The age of a wall clock timestamp. Negative if it is in the future under the closest clock offset.</summary>
    public long AgeMs(long timestampMs)
    {
        long ageMs = NowMs - timestampMs;
        foreach (long settingMs in _earlierSettingsMs ?? [])
        {
            long otherMs = SteadyMs + settingMs - timestampMs;
            if (Math.Abs((double)otherMs) < Math.Abs((double)ageMs) || (ageMs < 0 && otherMs == -ageMs))
            {
                ageMs = otherMs;
            }
        }
        return ageMs;
    }

    /// <summary>Converts a wall clock timestamp to steady clock time.</summary>
    public long ToSteadyMs(long timestampMs) => SteadyMs - AgeMs(timestampMs);

    /// <summary>Converts steady clock time to a wall clock timestamp, using the current offset.</summary>
    public long ToWallMs(long steadyMs) => NowMs - (SteadyMs - steadyMs);

    private static long BeyondDrift(long differenceMs) => differenceMs > ClockSettings.ToleranceMs ? differenceMs : 0;
}
