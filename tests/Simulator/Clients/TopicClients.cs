using StreamCoord.Log;
using StreamCoord.Records;
using StreamCoord.Simulator.Checks;
using StreamCoord.Simulator.Features;

namespace StreamCoord.Simulator.Clients;

/// <summary>The producers and consumers of the topic. Each call goes through a random silo, and none waits for the last.</summary>
internal sealed class TopicClients(Cluster cluster)
{
    private readonly World _world = cluster.World;

    // Nobody writes to these, so that their replicas become idle.
    private readonly HashSet<PartitionCheck> _resting = [];
    private long _nextValue;

    public bool AreWriting { get; set; } = true;

    /// <summary>While true, partitions sometimes rest, and records are deleted or count as uploaded.</summary>
    public bool AreVarying { get; set; }

    private bool IsPlain => cluster.Setup is { Feature: FeatureKind.None, Keys: null };

    public void Start()
    {
        _world.Every(60, () => WithAny(Append));
        _world.Every(150, () => WithAny((silo, partition) => _world.Spawn(() => ReadAsync(silo, partition))));
        _world.Every(IsPlain ? 3_000 : 10_000, () => WithAny((silo, partition) => _world.Spawn(() => TrimAsync(silo, partition))));
        _world.Every(4_000, () =>
            _ = _world.Chance(40) ? _resting.Add(_world.Pick(cluster.Topic)) : _resting.Remove(_world.Pick(cluster.Topic))
        );
    }

    public RecordData BuildBatch(long timestampMs)
    {
        using var builder = new RecordBatchBuilder();
        for (int count = _world.Random.Next(1, 4); count > 0; count--)
        {
            byte[]? key = cluster.Setup.Keys is null ? null : [(byte)_world.Random.Next(KeyWriter.HotKeyCount, KeyWriter.KeyCount / 2)];
            builder.Append(timestampMs, key, BitConverter.GetBytes(_nextValue++));
        }
        return builder.Build();
    }

    // Clients that found a leader idle would still write to its successor.
    public bool MayWrite(PartitionCheck partition) =>
        AreWriting && !(AreVarying && _resting.Contains(partition) && partition.Row.InSync.Members.Count > 1);

    private void WithAny(Action<SimulatedSilo, PartitionCheck> action)
    {
        if (cluster.Serving is [_, ..] silos)
        {
            action(_world.Pick(silos), _world.Pick(cluster.Topic));
        }
    }

    private void Append(SimulatedSilo silo, PartitionCheck partition)
    {
        if (!MayWrite(partition) || cluster.Setup.Feature == FeatureKind.Mirror)
        {
            return;
        }
        for (int burst = _world.Pick(1, 1, 1, 3); burst > 0; burst--)
        {
            using RecordData batch = BuildBatch(silo.Process.GetUtcNow().ToUnixTimeMilliseconds());
            RequiredAcks acks = _world.Chance(85) ? RequiredAcks.All : RequiredAcks.Leader;
            _world.Spawn(() => new PartitionClient(silo, partition).AppendAsync(batch.Bytes.Span, acks));
        }
    }

    private async Task ReadAsync(SimulatedSilo silo, PartitionCheck partition)
    {
        Offset from = Offset.Max(
            cluster.Setup.Feature == FeatureKind.Tier ? partition.DeletedTo : partition.DispensableTo,
            partition.CommittedEnd + -_world.Random.Next(_world.Pick(10, 1_000))
        );
        if (
            _world.Chance(30)
            && silo.Replicas.TryFind(partition.TopicId, partition.Partition) is { CommittedKnown.IsCompleted: true } replica
        )
        {
            // Followers serve consumers too.
            replica.UnderGate(leader => leader.ReadFrom(_world.Pick(replica.Row.Replicas)));
            using RecordData local = (await TryAsync(() => replica.Log.Reads.ReadAsync(from, maxBytes: 1_000)))?.Data ?? RecordData.Empty;
            partition.Read(silo, local.Bytes.Span);
            return;
        }
        using RecordData data = (await new PartitionClient(silo, partition).FetchAsync(new FetchRequest(from, 1_000, MaxWaitMs: 0))).Data;
    }

    private async Task TrimAsync(SimulatedSilo silo, PartitionCheck partition)
    {
        if (
            !AreVarying
            || silo.Replicas.TryFind(partition.TopicId, partition.Partition) is not { } leader
            || leader.Admission.CheckRead() is not null
        )
        {
            return;
        }
        PartitionLog log = leader.Log;
        // Without a feature, nothing reads old records, so a tier can be pretended.
        bool isUploaded = IsPlain && _world.Chance(40);
        Offset end = isUploaded || _world.Chance(50) ? log.HighWatermark : new Offset(_world.Random.NextInt64(log.HighWatermark.Value + 1));
        end = Offset.Min(end, partition.NeededFrom ?? end);
        partition.DispensableTo = Offset.Max(partition.DispensableTo, end);
        _world.Note($"{partition} can do without the records below {end}");
        if (isUploaded)
        {
            // New replicas then start there.
            log.Tier.TieredEnd = end;
            return;
        }
        partition.DeletedTo = Offset.Max(partition.DeletedTo, end);
        await TryAsync(() => log.Maintenance.DeleteRecordsAsync(end));
    }

    private static async Task<T?> TryAsync<T>(Func<Task<T>> call)
        where T : class
    {
        try
        {
            return await call();
        }
        catch (Exception failure) when (failure is IOException or ObjectDisposedException)
        {
            return null;
        }
    }
}
