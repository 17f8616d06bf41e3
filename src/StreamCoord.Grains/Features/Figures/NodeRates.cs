using StreamCoord.Figures;
using StreamCoord.Log;

namespace StreamCoord.Grains.Figures;

/// <summary>This node's rates by topic in the last sampling step. Thread-safe; the results must not be changed.</summary>
internal sealed class NodeRates(LogManager logs, TimeProvider time)
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(SampleFrame.FineStepMs);

    // Guards both fields.
    private readonly Lock _lock = new();
    private Dictionary<TopicId, Throughput> _rates = [];
    private long? _endedAt;

    /// <summary>Empty if no node has been sampling lately.</summary>
    public Dictionary<TopicId, Throughput> Current
    {
        get
        {
            lock (_lock)
            {
                return Elapsed < 3 * Step ? _rates : [];
            }
        }
    }

    // At least a step, so that an early call, as after a change of the sampling node, causes no spike.
    private TimeSpan Elapsed => _endedAt is { } at && time.GetElapsedTime(at) is var elapsed && elapsed > Step ? elapsed : Step;

    public Dictionary<TopicId, Throughput> EndStep()
    {
        lock (_lock)
        {
            (_rates, _endedAt) = (logs.TakeActivity(Elapsed), time.GetTimestamp());
            return _rates;
        }
    }
}
