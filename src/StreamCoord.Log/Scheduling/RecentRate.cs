namespace StreamCoord.Log.Scheduling;

/// <summary>A rate of bytes, in which each second counts less than the next. For one writer; a concurrent read may be inexact.</summary>
internal struct RecentRate
{
    private const double FadeSeconds = 2;

    private double _bytesPerSecond;
    private TimeSpan _at;

    public void Add(long sizeBytes, TimeSpan now) => (_bytesPerSecond, _at) = (At(now) + (sizeBytes / FadeSeconds), now);

    public readonly double At(TimeSpan now) => _bytesPerSecond * Math.Exp(-Math.Max((now - _at).TotalSeconds, 0) / FadeSeconds);
}
