using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Replicas;
using StreamCoord.Log;
using StreamCoord.Partitions;
using StreamCoord.Records;
using StreamCoord.Topics;

namespace StreamCoord.Grains.Partitions.Checks;

/// <summary>
/// Extends <see cref="AppendCondition.KeyAbsent"/> to the topic's other partitions, because clients' partitioners differ. The log reports
/// the conflicts, after it has recognized a retry. One per silo; thread-safe.
/// </summary>
internal sealed class AbsentKeyCheck(IServiceProvider services) : IAppendCheck
{
    /// <summary>How often an overruled append asks again, before its producer has to retry.</summary>
    private const int RoundsMax = 3;

    /// <summary>Later appends wait too, so an unreachable partition must not hold them up for the timeout of a grain call.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly ConditionalWeakTable<PartitionLog, KeyClaims> _claims = [];

    // Resolved lazily, because the topics depend on the log services.
    private readonly Lazy<IPartitionTopics> _topics = new(services.GetRequiredService<IPartitionTopics>);
    private readonly Lazy<IGrainFactory> _grains = new(services.GetRequiredService<IGrainFactory>);
    private readonly Lazy<TimeProvider> _time = new(services.GetRequiredService<TimeProvider>);

    public KeyClaims ClaimsOf(PartitionLog log) => _claims.GetOrCreateValue(log);

    public bool AppliesTo(string topic, TopicSettings config) => config.Log.IndexesKeys;

    public Task<AppendReply>? TryAppend(ClientAppend append) => MayApply(append.Request) ? null : append.EnterLogAsync();

    public Verdict Check(ClientAppend append)
    {
        if (!MayApply(append.Request) || _topics.Value.FindPartitionCount(append.Topic) == 1 || ReadKeys(append) is not [_, ..] keys)
        {
            return default;
        }

        // A leader of a later epoch has answered other partitions without knowing this claim.
        LeaderEpoch epoch = append.Log.Epoch;
        KeyClaims.Claim claim = ClaimsOf(append.Log).Add(keys.Select(key => key.Bytes));
        Task<AppendReply?> asking = Task.Run(() => AskAsync(append, keys));
        return new Verdict(InTurn: DecideAsync, Held: claim);

        async ValueTask<AppendReply?> DecideAsync()
        {
            append.OnlyEpoch = epoch;
            for (int round = 1; ; round++)
            {
                AppendReply? refusal = await asking.ConfigureAwait(false);
                if (refusal is not null || append.ConflictsElsewhere is not null || claim.TryMakeFinal())
                {
                    return refusal;
                }
                if (round == RoundsMax)
                {
                    return AppendReply.Refused(ErrorCode.OffsetNotAvailable, "Another partition is creating the same key. Retry.");
                }
                asking = Task.Run(() => AskAsync(append, keys));
            }
        }
    }

    // Spares most appends the parsing of their records.
    private static bool MayApply(AppendRequest request)
    {
        var batches = new BatchSequence(request.Data.Bytes.Span);
        while (request.Conditions != ConditionHandling.Ignored && batches.MoveNext(out BatchHeader header, out ReadOnlySpan<byte> batch))
        {
            if (header.Compression != CompressionCodec.None || batch.IndexOf("key-absent"u8) >= 0)
            {
                return true;
            }
        }
        return false;
    }

    // The log refuses malformed batches and conditions, and too many of these.
    private static List<NewKey> ReadKeys(ClientAppend append)
    {
        List<NewKey> keys = [];
        int index = 0;
        var batches = new BatchSequence(append.Request.Data.Bytes.Span);
        while (batches.MoveNext(out _, out ReadOnlySpan<byte> batch))
        {
            using var records = new RecordReader(batch, append.Log.Appends.DecompressedBytesMax);
            for (; keys.Count < AppendCondition.PerAppendMax && records.MoveNext(out RecordView record); index++)
            {
                if (!record.Key.IsNull && DemandsAbsence(record))
                {
                    keys.Add(new NewKey(index, record.Key.Span.ToArray()));
                }
            }
        }
        return keys;
    }

    private static bool DemandsAbsence(in RecordView record)
    {
        foreach (RecordHeaderView header in record.Headers)
        {
            if (header.NameUtf8.SequenceEqual(AppendCondition.HeaderNameUtf8) && header.Value.Span.SequenceEqual("key-absent"u8))
            {
                return true;
            }
        }
        return false;
    }

    // Notes the conflicts on the append. Returns a refusal if a partition cannot say whether it has a key.
    private async Task<AppendReply?> AskAsync(ClientAppend append, List<NewKey> keys)
    {
        try
        {
            int count = _topics.Value.FindPartitionCount(append.Topic) ?? await CountPartitionsAsync(append.Topic);
            List<AppendConflict>[] found = await Task.WhenAll(
                from other in Enumerable.Range(0, count)
                where other != append.Partition
                select FindAsync(new TopicPartition(append.Topic, other), append.Partition, keys)
            );
            Dictionary<int, AppendConflict> conflicts = found
                .SelectMany(some => some)
                .DistinctBy(conflict => conflict.RecordIndex)
                .ToDictionary(conflict => conflict.RecordIndex);
            append.ConflictsElsewhere = conflicts.Count == 0 ? null : conflicts;
            return null;
        }
        catch (Exception failure) when (failure is OperationRefusedException || failure.IsUnavailable())
        {
            return AppendReply.Refused(
                failure is OperationRefusedException { Error: ErrorCode.ConcurrentTransactions }
                    ? ErrorCode.ConcurrentTransactions
                    : ErrorCode.OffsetNotAvailable,
                $"The condition key-absent needs every partition of '{append.Topic}', so nothing was written. {failure.Brief()}"
            );
        }
    }

    private async Task<int> CountPartitionsAsync(string topic)
    {
        TopicReply reply = await _grains.Value.GetGrain<ITopicGrain>(topic).Describe();
        OperationRefusedException.ThrowIfFailed(reply.Error, reply.Message);
        return reply.Topic!.Partitions.Count;
    }

    private async Task<List<AppendConflict>> FindAsync(TopicPartition other, int claimant, List<NewKey> keys)
    {
        IPartitionKeysGrain leader = _grains.Value.GetGrain<IPartitionKeysGrain>(other.ToString());
        Queue<(NewKey Key, Offset? From)> open = new(keys.Select(key => (key, (Offset?)null)));
        List<AppendConflict> conflicts = [];
        while (open.Count > 0)
        {
            (NewKey Key, Offset? From)[] asked = [.. open.Take(KeysRequest.QueriesLimit)];
            KeyQuery[] queries = [.. asked.Select(each => KeyQuery.Latest(each.Key.Bytes) with { From = each.From })];
            KeysReply reply = await leader.ReadKeys(new KeysRequest(queries) { Claimant = claimant }).WaitAsync(Patience, _time.Value);
            OperationRefusedException.ThrowIfFailed(reply.Error, $"{other}: {reply.Message}");
            foreach (KeyResult result in reply.Results)
            {
                NewKey key = open.Dequeue().Key;
                if (result is { Batches.IsEmpty: true, Resume: { } resume })
                {
                    open.Enqueue((key, resume));
                }
                else if (FindValue(result) is { } offset)
                {
                    string message =
                        $"The condition key-absent does not hold: the key's last offset is {offset}, in partition {other.Partition}. "
                        + "The batch was not written. Read again, and retry.";
                    conflicts.Add(
                        new AppendConflict(key.RecordIndex, offset, IsWithinBatch: false, message) { Partition = other.Partition }
                    );
                }
            }
        }
        return conflicts;
    }

    private static Offset? FindValue(KeyResult result)
    {
        if (result.Batches.IsEmpty)
        {
            return null;
        }
        using var cursor = new RecordCursor(result.Batches);
        return cursor.MoveNext(out RecordSlice last) && last.Value is not null ? last.Offset : null;
    }

    private sealed record NewKey(int RecordIndex, ReadOnlyMemory<byte> Bytes);
}
