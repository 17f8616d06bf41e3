using StreamCoord.Grains.InternalLogs;
using StreamCoord.Grains.Topics;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Figures;

/// <summary>The figures topic, with one reader's position in it. Not thread-safe.</summary>
internal sealed class SampleStore(IGrainFactory grains)
{
    private const long PartitionBytesMax = 64 * 1024 * 1024;

    public static readonly TimeSpan Retention = TimeSpan.FromDays(8);
    public static readonly TopicId TopicId = new(new Guid("66696775-7265-4000-8000-000000000001"));

    private readonly Journal _fine = new(grains, new TopicPartition(JournalTopics.Figures, 0));
    private readonly Journal _coarse = new(grains, new TopicPartition(JournalTopics.Figures, 1));
    private Offset _nextFine;
    private Offset _nextCoarse;

    public static InternalTopicDefinition Topic => Journal.Define(JournalTopics.Figures, TopicId, 2, Retention, PartitionBytesMax);

    public Task AppendAsync(SampleFrame frame, bool isCoarse) =>
        (isCoarse ? _coarse : _fine).AppendAsync(frame.TimestampMs, [frame.Encode()]);

    /// <summary>Passes on the new frames, the coarse ones first and with true. After a failure, the next call repeats frames.</summary>
    public async Task CatchUpAsync(Action<SampleFrame, bool> apply, long? onlyKey = null)
    {
        _nextCoarse = await _coarse.ReadAsync(_nextCoarse, bytes => Decode(bytes, isCoarse: true));
        _nextFine = await _fine.ReadAsync(_nextFine, bytes => Decode(bytes, isCoarse: false));

        void Decode(ReadOnlySpan<byte> bytes, bool isCoarse)
        {
            if (SampleFrame.TryDecode(bytes, onlyKey) is { } frame)
            {
                apply(frame, isCoarse);
            }
        }
    }
}
