using StreamCoord.Records;
using StreamCoord.Simulator.Checks;

namespace StreamCoord.Simulator.Clients;

/// <summary>
/// An idempotent producer outside the cluster that reads keys of one partition, and writes them on a condition. It retries a write until it
/// is acknowledged or refused with a conflict.
/// </summary>
internal sealed class KeyWriter(Cluster cluster, KeyCheck check, long producerId)
{
    /// <summary>Most writes compete for the first few keys. The last record of the others is often in a run, or in the tier.</summary>
    public const int HotKeyCount = 3;

    public const int KeyCount = 40;

    private readonly World _world = cluster.World;

    // What it has last seen of each key, and of the partition.
    private readonly KeyRecord[] _known = [.. Enumerable.Repeat(KeyRecord.None, KeyCount)];
    private Offset _knownEnd = Offset.Zero;

    private short _epoch;
    private int _sequence;

    public KeyCheck Check => check;

    public bool IsBusy { get; private set; }

    public bool IsWriting { get; private set; }

    public async Task UpdateAsync(long id, bool mayWrite)
    {
        IsBusy = true;
        byte[] keys = [.. Enumerable.Range(0, _world.Pick(1, 1, 2)).Select(_ => PickKey()).Distinct()];
        // Without a read, the condition is often stale, and the leader has not looked for the key yet.
        if ((_world.Chance(25) || await TryReadLatestAsync(keys)) && mayWrite)
        {
            IsWriting = true;
            await WriteAsync(check.Begin([.. keys.Select((key, index) => (key, PickCondition(key, index)))], id));
        }
        (IsBusy, IsWriting) = (false, false);
    }

    public Task ReadHistoryAsync() =>
        TryReadAsync(
            new KeyQuery(new[] { PickKey() })
            {
                IsNewestFirst = _world.Chance(50),
                From = _world.Chance(50) ? null : new Offset(_world.Random.NextInt64(check.SeenEnd.Value + 1)),
                RecordsMax = _world.Pick(2, 20),
            }
        );

    private byte PickKey() => (byte)_world.Random.Next(_world.Chance(75) ? HotKeyCount : KeyCount);

    private AppendCondition PickCondition(byte key, int index) =>
        _world.Chance(15) ? AppendCondition.NextOffset(_knownEnd + index)
        : _known[key].Offset == Offset.None || (_known[key].Value is null && _world.Chance(70)) ? AppendCondition.KeyAbsent
        : AppendCondition.KeyOffset(_known[key].Offset);

    private async Task<bool> TryReadLatestAsync(byte[] keys)
    {
        if (await TryReadAsync([.. keys.Select(key => KeyQuery.Latest(new[] { key }))]) is not { } reply)
        {
            return false;
        }
        foreach ((byte key, KeyResult result) in keys.Zip(reply.Results))
        {
            _known[key] = KeyRecord.AllOf(result).FirstOrDefault(KeyRecord.None);
        }
        _knownEnd = reply.HighWatermark;
        return true;
    }

    private async Task<KeysReply?> TryReadAsync(params KeyQuery[] queries)
    {
        (var request, Offset seenEnd) = (new KeysRequest(queries), check.SeenEnd);
        if (await TryCallAsync(calls => calls.ReadKeysAsync(request)) is not { Error: ErrorCode.None } reply)
        {
            return null;
        }
        check.Read(request, seenEnd, reply);
        return reply;
    }

    private async Task WriteAsync(KeyWrite write)
    {
        (byte[] batch, Offset seenEnd) = (Build(write), check.SeenEnd);
        while (true)
        {
            AppendReply? reply = await TryCallAsync(calls => calls.AppendAsync(batch));
            _world.Trace($"{check.Partition}: {write}: {reply?.Error} {reply?.BaseOffset} {reply?.Message}");
            if (reply is { Error: ErrorCode.None })
            {
                check.Acknowledged(write, seenEnd, reply.BaseOffset);
                _sequence += write.Records.Length;
                return;
            }
            if (reply?.Conflicts is { } conflicts)
            {
                check.Refused(write, seenEnd, conflicts);
                // As Kafka's clients do after a batch has failed.
                (_epoch, _sequence) = ((short)(_epoch + 1), 0);
                return;
            }
            check.Partition.Require(reply is null || IsRetriable(reply.Error), $"{write} fails with {reply?.Error}: {reply?.Message}");
            write.HasLostAttempt |= reply?.Error is null or ErrorCode.NotLeaderOrFollower;
            await _world.DelayAsync(_world.Between(20, 300));
        }
    }

    private static bool IsRetriable(ErrorCode error) =>
        error
            is ErrorCode.NotLeaderOrFollower
                or ErrorCode.OffsetNotAvailable
                or ErrorCode.KafkaStorageError
                or ErrorCode.NotEnoughReplicas
                or ErrorCode.NotEnoughReplicasAfterAppend
                or ErrorCode.RequestTimedOut;

    private byte[] Build(KeyWrite write)
    {
        using var builder = new RecordBatchBuilder
        {
            ProducerId = producerId,
            ProducerEpoch = _epoch,
            BaseSequence = _sequence,
        };
        foreach ((byte key, AppendCondition condition) in write.Records)
        {
            byte[]? value = _world.Chance(20) ? null : BitConverter.GetBytes(write.Id);
            builder.Append(write.Id, new[] { key }, value, [new RecordHeader(AppendCondition.HeaderName, condition.ToHeaderValue())]);
        }
        using RecordData batch = builder.Build();
        return batch.Bytes.ToArray();
    }

    // Returns null if there is no response.
    private async Task<T?> TryCallAsync<T>(Func<PartitionClient, Task<T>> call)
        where T : class
    {
        if (cluster.Serving is not [_, ..] silos)
        {
            return null;
        }
        SimulatedSilo silo = _world.Pick(silos);
        try
        {
            return await cluster.Network.CallAsync(cluster.Outside, silo.Process, _world.Pick(500, 3_000), () =>
                call(new PartitionClient(silo, check.Partition))
            );
        }
        catch (TimeoutException)
        {
            return null;
        }
    }
}
