using StreamCoord.Records;

namespace StreamCoord.Simulator.Checks;

/// <summary>A record of a key, which is one byte. A null value is a tombstone.</summary>
internal readonly record struct KeyRecord(Offset Offset, long? Value)
{
    public static readonly KeyRecord None = new(Offset.None, null);

    public static KeyRecord Of(in RecordSlice record) =>
        new(record.Offset, record.Value is { } value ? BitConverter.ToInt64(value.Span) : null);

    /// <summary>Decodes a result, which has one batch for each record.</summary>
    public static List<KeyRecord> AllOf(KeyResult result)
    {
        List<KeyRecord> found = [];
        for (var batches = new BatchSequence(result.Batches.Span); batches.MoveNext(out _, out ReadOnlySpan<byte> batch); )
        {
            using var records = new RecordCursor(batch.ToArray());
            found.Add(records.MoveNext(out RecordSlice record) ? Of(record) : None);
        }
        return found;
    }
}

/// <summary>A batch with conditions, and its outcome.</summary>
internal sealed class KeyWrite(long id, (byte Key, AppendCondition Condition)[] records)
{
    /// <summary>The timestamp of its records, which no other batch of an idempotent producer has.</summary>
    public long Id => id;

    public (byte Key, AppendCondition Condition)[] Records => records;

    /// <summary>The offsets at which the log has it.</summary>
    public List<Offset> Found { get; } = [];

    /// <summary>True once an attempt has ended without a response. That attempt may still arrive.</summary>
    public bool HasLostAttempt { get; set; }

    public bool IsRefused { get; set; }

    /// <summary>True if a late attempt may be accepted after a conflict, because a tombstone makes a key absent again.</summary>
    public bool MayOutliveConflict => HasLostAttempt && records.Any(record => record.Condition == AppendCondition.KeyAbsent);

    public override string ToString() => $"Write {id} {string.Join(", ", records)}";
}

/// <summary>Compares the results of one partition's reads by key and conditional writes with its committed log, read by offset.</summary>
/// <remarks>
/// Each call must take effect at one end offset of the log. That is no lower than any that a completed call had seen when this one began,
/// and no higher than the committed end when it returned. Offsets thus order all calls as real time does, which makes them linearizable.
/// </remarks>
internal sealed class KeyCheck(PartitionCheck partition)
{
    private readonly Dictionary<byte, List<KeyRecord>> _records = [];
    private readonly Dictionary<long, KeyWrite> _writes = [];

    // The checks that wait until the log is read up to an offset, in that order.
    private readonly Queue<(Offset End, Action Check)> _waiting = [];

    public PartitionCheck Partition => partition;

    /// <summary>The log is read up to this offset.</summary>
    public Offset End { get; private set; } = Offset.Zero;

    /// <summary>The highest end offset that a completed call has seen. A call notes it when it begins.</summary>
    public Offset SeenEnd { get; private set; } = Offset.Zero;

    public int WriteCount { get; private set; }

    public int ConflictCount { get; private set; }

    public int ReadCount { get; private set; }

    /// <summary>The writes that were acknowledged after an attempt with an unknown outcome.</summary>
    public int RetriedCount { get; private set; }

    public KeyWrite Begin((byte Key, AppendCondition Condition)[] records, long id) => _writes[id] = new KeyWrite(id, records);

    /// <summary>Takes the batches that a consumer has fetched from <see cref="End"/> or earlier.</summary>
    public void Consume(ReadOnlySpan<byte> bytes)
    {
        for (var batches = new BatchSequence(bytes); batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch); )
        {
            if (header.BaseOffset >= End)
            {
                partition.Require(header.BaseOffset == End, $"A consumer misses offset {End}.");
                Add(header, batch);
                partition.NeededFrom = End = header.NextOffset;
            }
        }
        CheckWaiting();
    }

    public void Acknowledged(KeyWrite write, Offset seenEnd, Offset at)
    {
        (WriteCount, RetriedCount) = (WriteCount + 1, RetriedCount + (write.HasLostAttempt ? 1 : 0));
        Returned($"{write}", seenEnd, at + write.Records.Length, () =>
            partition.Require(at >= seenEnd && write.Found.Contains(at), $"{write} was acknowledged at offset {at}, but is not there.")
        );
    }

    public void Refused(KeyWrite write, Offset seenEnd, IReadOnlyList<AppendConflict> conflicts)
    {
        (ConflictCount, write.IsRefused) = (ConflictCount + 1, true);
        foreach (AppendConflict conflict in conflicts)
        {
            (byte key, AppendCondition condition) = write.Records[conflict.RecordIndex];
            bool isOfKey = condition.Kind != ConditionKind.NextOffset;
            Offset end = isOfKey ? Offset.Max(seenEnd, conflict.Current + 1) : conflict.Current;
            Returned($"The conflict of {write}", seenEnd, end, () =>
            {
                KeyRecord last = LastBelow(key, end);
                bool isGone = isOfKey && conflict.Current == Offset.None && last.Offset < partition.DeletedTo;
                partition.Require(
                    !isOfKey || isGone || conflict.Current == last.Offset,
                    $"The conflict of {write} names offset {conflict.Current}, but a call had seen {last}."
                );
                partition.Require(
                    !Holds(condition, isGone ? KeyRecord.None : last, end + conflict.RecordIndex),
                    $"{write} was refused with offset {conflict.Current}, although its condition held."
                );
                partition.Require(
                    write.Found.All(at => IsForgotten(at) || (write.MayOutliveConflict && at >= end)),
                    $"{write} was refused, but is at offset {write.Found.FirstOrDefault()}."
                );
            });
        }
    }

    /// <param name="request">The queries.</param>
    /// <param name="seenEnd">What <see cref="SeenEnd"/> was at the start. Null for a read on a follower, which may lag.</param>
    /// <param name="reply">A reply without an error.</param>
    public void Read(KeysRequest request, Offset? seenEnd, KeysReply reply)
    {
        ReadCount++;
        (Offset deletedTo, Offset compactedTo) = (partition.DeletedTo, partition.CompactedTo);
        Returned("A read by key", seenEnd ?? Offset.Zero, reply.HighWatermark, () =>
        {
            foreach ((KeyQuery query, KeyResult result) in request.Queries.Zip(reply.Results))
            {
                List<KeyRecord> all = RecordsOf(query.Key.Span[0]);
                List<KeyRecord> found = KeyRecord.AllOf(result);
                // Compaction may hide part of a history, but never the latest record.
                KeyRecord latest = LastBelow(query.Key.Span[0], query.IsNewestFirst ? reply.HighWatermark : compactedTo);
                KeyRecord[] expected =
                [
                    .. all.Where(record => record.Offset < reply.HighWatermark && IsSearched(query, result, record.Offset))
                        .Where(record =>
                            found.Contains(record) || (record.Offset >= deletedTo && !IsCompacted(record, latest, compactedTo))
                        )
                        .OrderBy(record => query.IsNewestFirst ? -record.Offset.Value : record.Offset.Value),
                ];
                if (!found.SequenceEqual(expected))
                {
                    partition.Require(
                        false,
                        $"Key {query.Key.Span[0]} below offset {reply.HighWatermark} was read as [{string.Join(", ", found)}], "
                            + $"instead of [{string.Join(", ", expected)}]."
                    );
                }
            }
        });
    }

    private static bool IsCompacted(KeyRecord record, KeyRecord latest, Offset compactedTo) =>
        record.Offset < compactedTo && record.Offset < latest.Offset;

    private static bool IsSearched(KeyQuery query, KeyResult result, Offset offset) =>
        query.IsNewestFirst ? !(offset > query.From || offset <= result.Resume) : !(offset < query.From || offset >= result.Resume);

    private static bool Holds(AppendCondition condition, KeyRecord last, Offset next) =>
        condition.Kind switch
        {
            ConditionKind.KeyAbsent => last.Value is null,
            ConditionKind.KeyOffset => last.Offset == condition.Offset,
            _ => next == condition.Offset,
        };

    // A partition forgets a producer with its records, and then cannot recognize a retry.
    private bool IsForgotten(Offset written) => written < partition.DeletedTo;

    private void Add(in BatchHeader header, ReadOnlySpan<byte> batch)
    {
        KeyWrite? write = header.HasProducer ? _writes[header.MaxTimestampMs] : null;
        if (write is not null)
        {
            partition.Require(
                !write.IsRefused || write.MayOutliveConflict || IsForgotten(header.BaseOffset),
                $"{write} was refused, but is at offset {header.BaseOffset}."
            );
            partition.Require(write.Found.All(IsForgotten), $"{write} is written again at offset {header.BaseOffset}.");
            write.Found.Add(header.BaseOffset);
        }
        using var records = new RecordCursor(batch.ToArray());
        for (int index = 0; records.MoveNext(out RecordSlice record); index++)
        {
            byte key = record.Key!.Value.Span[0];
            if (write?.Records[index].Condition is { } condition && LastBelow(key, record.Offset) is var last)
            {
                partition.Require(
                    Holds(condition, last, record.Offset) || (last.Offset < partition.DeletedTo && condition == AppendCondition.KeyAbsent),
                    $"An update is lost: {write} is at offset {record.Offset}, after {last}."
                );
            }
            RecordsOf(key).Add(KeyRecord.Of(record));
        }
    }

    private void Returned(string call, Offset seenEnd, Offset end, Action check)
    {
        if (end < seenEnd || end > partition.CommittedEnd)
        {
            partition.Require(false, $"{call} took effect at offset {end}, after a call had seen offset {seenEnd}.");
        }
        SeenEnd = Offset.Max(SeenEnd, end);
        _waiting.Enqueue((partition.CommittedEnd, check));
        CheckWaiting();
    }

    private void CheckWaiting()
    {
        while (_waiting.TryPeek(out (Offset End, Action Check) next) && next.End <= End)
        {
            _waiting.Dequeue().Check();
        }
    }

    private List<KeyRecord> RecordsOf(byte key) => _records.TryGetValue(key, out List<KeyRecord>? known) ? known : _records[key] = [];

    private KeyRecord LastBelow(byte key, Offset end) => RecordsOf(key).LastOrDefault(record => record.Offset < end, KeyRecord.None);
}
