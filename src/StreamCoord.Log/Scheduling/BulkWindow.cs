namespace StreamCoord.Log.Scheduling;

/// <summary>
/// Learns how many bytes of bulk work the device may have at once. Every other request waits behind them, so the window shrinks while steps
/// take longer than a target, and grows while they are faster. No I/O; not thread-safe.
/// </summary>
internal sealed class BulkWindow
{
    /// <summary>The smallest window, and the unit of steps. Smaller requests would use up a volume's IOPS before its bandwidth.</summary>
    public const int UnitBytes = 128 * 1024;

    public const int BytesMax = 64 * 1024 * 1024;

    // One slow step says little, because its thread may have waited for a core.
    private const double Gain = 1.04;

    // A full window hides the base latency, so after this many steps, one runs alone.
    private const int StepsPerProbe = 32;

    /// <summary>How long other requests may wait behind bulk work.</summary>
    public static readonly TimeSpan QueueTime = TimeSpan.FromMilliseconds(2);

    /// <summary>A fast device needs many requests at once to reach its speed, and does not serve them strictly in order.</summary>
    public static readonly TimeSpan FastQueueTime = TimeSpan.FromMilliseconds(10);

    private double _sizeBytes = 4 * UnitBytes;

    // The steps since the last probe.
    private int _stepCount;

    /// <summary>A multiple of <see cref="UnitBytes"/>.</summary>
    public int SizeBytes => _stepCount >= StepsPerProbe ? UnitBytes : (int)_sizeBytes / UnitBytes * UnitBytes;

    /// <summary>What a step takes without a queue of bulk work.</summary>
    public TimeSpan BaseLatency { get; private set; } = TimeSpan.FromMilliseconds(1);

    /// <summary>Learns from a step.</summary>
    /// <param name="took">Its time in the device.</param>
    /// <param name="queuedBytes">The bulk work in the device when it began, including itself.</param>
    /// <param name="wasLimit">Whether the window held work back meanwhile. Otherwise the step says nothing about a larger one.</param>
    /// <param name="isFast">See <see cref="DiskCapacity.IsFast"/>.</param>
    public void Observe(TimeSpan took, long queuedBytes, bool wasLimit, bool isFast)
    {
        TimeSpan queueTime = isFast ? FastQueueTime : QueueTime;
        TimeSpan target = BaseLatency + (2 * BaseLatency > queueTime ? 2 * BaseLatency : queueTime);
        _stepCount++;
        if (queuedBytes <= UnitBytes)
        {
            // This delay is not ours: the device is slow, or busy with other work. The target follows it, so bulk work keeps a share.
            BaseLatency += took < BaseLatency ? (took - BaseLatency) / 2 : ((took < target ? took : target) - BaseLatency) / 16;
            _stepCount = 0;
        }
        double factor =
            took > 4 * target ? 0.75
            : took > target ? 1 / Gain
            : wasLimit ? Gain
            : 1;
        _sizeBytes = Math.Clamp(_sizeBytes * factor, UnitBytes, BytesMax);
    }
}
