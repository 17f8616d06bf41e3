namespace StreamCoord.Replication.Tests.Simulation;

/// <summary>A batch and its values, which are unique across appends.</summary>
internal sealed record SimulatedBatch(BatchMark Mark, long[] Values);

/// <summary>A copy of a node's disk.</summary>
internal sealed record SimulatedSnapshot(ReplicaId Replica, SimulatedLog Log, CommitMark Mark);

/// <summary>A log that can lose unflushed data in a power failure.</summary>
internal sealed class SimulatedLog : IReplicaLog
{
    private readonly List<SimulatedBatch> _batches = [];

    public Offset StartOffset { get; private set; } = Offset.Zero;

    public Offset ReadableStart { get; private set; }

    public Offset TieredEnd { get; set; }

    public Offset EndOffset => _batches.Count == 0 ? StartOffset : _batches[^1].Mark.NextOffset;

    public Offset FlushedOffset { get; private set; } = Offset.Zero;

    public IReadOnlyList<SimulatedBatch> Batches => _batches;

    public LeaderEpoch EpochBefore(Offset offset) =>
        offset > StartOffset && IndexFrom(offset) is > 0 and var next ? _batches[next - 1].Mark.Epoch : LeaderEpoch.Unknown;

    public Offset EndOf(LeaderEpoch epoch) =>
        _batches.FindLast(batch => batch.Mark.Epoch <= epoch) is { } found ? found.Mark.NextOffset : StartOffset;

    /// <summary>The index of the first batch that starts at or after an offset.</summary>
    public int IndexFrom(Offset offset)
    {
        int low = 0;
        for (int high = _batches.Count; low < high; )
        {
            int middle = (low + high) / 2;
            (low, high) = _batches[middle].Mark.BaseOffset < offset ? (middle + 1, high) : (low, middle);
        }
        return low;
    }

    public void Append(SimulatedBatch batch)
    {
        bool holdsStart = _batches.Count == 0 && batch.Mark.BaseOffset < StartOffset && batch.Mark.NextOffset > StartOffset;
        Assert.True(holdsStart || EndOffset == batch.Mark.BaseOffset, $"A batch of {batch.Mark.BaseOffset} behind {EndOffset}.");
        Assert.True(_batches.Count == 0 || batch.Mark.Epoch >= _batches[^1].Mark.Epoch, "Terms in a log never fall.");
        _batches.Add(batch);
    }

    public List<SimulatedBatch> Read(Offset from, int count)
    {
        int first = IndexFrom(from);
        first -= first > 0 && _batches[first - 1].Mark.NextOffset > from ? 1 : 0;
        return _batches.GetRange(first, Math.Min(count, _batches.Count - first));
    }

    /// <summary>Returns a copy in which everything is flushed.</summary>
    public SimulatedLog Copy()
    {
        var copy = new SimulatedLog
        {
            StartOffset = StartOffset,
            ReadableStart = ReadableStart,
            FlushedOffset = EndOffset,
        };
        copy._batches.AddRange(_batches);
        return copy;
    }

    public void Flush() => FlushedOffset = EndOffset;

    /// <summary>Truncates the log. Like every truncation, it is durable on return.</summary>
    public void CutTo(Offset end)
    {
        _batches.RemoveAll(batch => batch.Mark.NextOffset > end);
        Assert.Equal(Offset.Max(end, StartOffset), EndOffset);
        FlushedOffset = Offset.Min(FlushedOffset, EndOffset);
    }

    /// <summary>Advances the local and the readable start, possibly into a batch. Durable on return.</summary>
    public void BeginAt(Offset start, Offset readable)
    {
        Assert.True(start > StartOffset || readable > ReadableStart);
        (ReadableStart, start) = (Offset.Max(ReadableStart, Offset.Min(readable, start)), Offset.Max(start, StartOffset));
        _batches.RemoveAll(batch => batch.Mark.NextOffset <= start);
        StartOffset = start;
        if (start > FlushedOffset)
        {
            Flush();
        }
    }

    /// <summary>Drops a random suffix of the unflushed data.</summary>
    public void FailPower(Random random)
    {
        TieredEnd = Offset.Zero;
        while (EndOffset > FlushedOffset && random.Next(3) > 0)
        {
            _batches.RemoveAt(_batches.Count - 1);
        }
        Flush();
    }
}
