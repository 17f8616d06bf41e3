namespace StreamCoord.Replication.Tests.Simulation;

/// <summary>Tracks all acknowledged or read records and checks their invariants.</summary>
internal sealed class CommitChecker
{
    private const int NewestBatches = 20;

    private readonly List<(long Value, LeaderEpoch Epoch)> _committed = [];
    private readonly Dictionary<(LeaderEpoch, Offset), long> _written = [];
    private readonly Dictionary<LeaderEpoch, NodeId> _leaders = [];

    public Offset End => new(_committed.Count);

    public Offset DeletedTo { get; set; }

    public Offset UploadedTo { get; set; }

    /// <summary>Only retention makes records unreadable, and a disk drops only what is deleted or uploaded.</summary>
    public void CheckStarts(SimulatedLog log) =>
        Assert.True(log.ReadableStart <= DeletedTo && log.StartOffset <= Offset.Max(DeletedTo, UploadedTo), "A start offset is too high.");

    public int AcknowledgedCount { get; private set; }

    public int ReadCount { get; private set; }

    /// <summary>Checks that a new epoch has one leader, which has every committed record.</summary>
    public void Leads(LeaderEpoch epoch, NodeId node, SimulatedLog log)
    {
        Assert.True(_leaders.TryAdd(epoch, node), $"Term {epoch} has two leaders.");
        if (epoch < _leaders.Keys.Max())
        {
            return; // It learned of its epoch too late, and can commit nothing.
        }
        Assert.True(
            log.EndOffset >= End,
            $"The leader of term {epoch} has a log up to {log.EndOffset}, and {End} was acknowledged or read."
        );
        Compare(log, End);
    }

    /// <summary>True if a log ends in a record that a later leader has replaced.</summary>
    public bool IsAbandoned(SimulatedLog log) =>
        Offset.Min(log.EndOffset, End) is var end && end > log.StartOffset && _committed[(int)end.Value - 1].Epoch != log.EpochBefore(end);

    public void Writes(SimulatedBatch batch)
    {
        for (int i = 0; i < batch.Values.Length; i++)
        {
            Assert.True(
                _written.TryAdd((batch.Mark.Epoch, batch.Mark.BaseOffset + i), batch.Values[i]),
                "Two batches at one place in one term."
            );
        }
    }

    public void Acknowledges(SimulatedLog log, Offset highWatermark)
    {
        AcknowledgedCount++;
        CompareNewest(log, highWatermark);
    }

    public void Reads(SimulatedLog log, Offset highWatermark)
    {
        ReadCount++;
        Assert.True(highWatermark >= End, $"A read up to {highWatermark} after something was acknowledged or read up to {End}.");
        CompareNewest(log, highWatermark);
    }

    /// <summary>Checks all of a log's records below an offset.</summary>
    public void Compare(SimulatedLog log, Offset end) => Compare(log, 0, end);

    // The rest of a log was compared when its leader's term began.
    private void CompareNewest(SimulatedLog log, Offset end) =>
        Compare(log, Math.Max(0, log.IndexFrom(Offset.Min(End, end)) - NewestBatches), end);

    private void Compare(SimulatedLog log, int firstBatch, Offset end)
    {
        Assert.True(end <= log.EndOffset);
        for (int index = firstBatch; index < log.Batches.Count && log.Batches[index].Mark.BaseOffset < end; index++)
        {
            SimulatedBatch batch = log.Batches[index];
            // The end may be inside a batch, because a reordered older response can retract part of a newer acknowledgement.
            for (int i = 0; i < batch.Values.Length && batch.Mark.BaseOffset + i < end; i++)
            {
                Compare((int)(batch.Mark.BaseOffset.Value + i), (batch.Values[i], batch.Mark.Epoch));
            }
        }
    }

    private void Compare(int offset, (long Value, LeaderEpoch Epoch) found)
    {
        Assert.True(offset <= _committed.Count, "What was committed before has a hole.");
        if (offset == _committed.Count)
        {
            _committed.Add(found);
        }
        Assert.Equal(_committed[offset], found);
    }
}
