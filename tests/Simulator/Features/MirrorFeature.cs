using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Mirrors;
using StreamCoord.Mirrors;
using StreamCoord.Protocol.Kafka.Client;
using StreamCoord.Records;
using StreamCoord.Simulator.Checks;
using StreamCoord.Simulator.Clients;

namespace StreamCoord.Simulator.Features;

/// <summary>
/// Leaders copy the topic from a source that never fails. The copy must have the source's batches at the source's offsets.
/// </summary>
internal sealed class MirrorFeature(Cluster cluster, TopicClients clients) : Feature
{
    private const int CatchUpMsMax = 30_000;
    private const int OrderIntervalMs = 100;

    private readonly World _world = cluster.World;
    private readonly List<(BatchHeader Header, byte[] Bytes)>[] _source = [.. cluster.Topic.Select(_ => new List<(BatchHeader, byte[])>())];
    private int _copyCount;

    public override IEnumerable<(string Name, int Count)> Activity => [("mirrored fetches", _copyCount)];

    public override void Start()
    {
        foreach (PartitionCheck partition in cluster.Topic)
        {
            partition.IsExpected = header =>
                _source[partition.Partition]
                    .Exists(batch => (batch.Header.BaseOffset, batch.Header.Crc) == (header.BaseOffset, header.Crc));
            _world.Every(120, () => Produce(partition));
        }
        cluster.SiloStarted += silo =>
        {
            foreach (PartitionCheck partition in cluster.Topic)
            {
                silo.Repeat(OrderIntervalMs, () =>
                    silo.FindConfigured(partition) is { MayLead: true } replica
                        ? SuperviseAsync(silo, partition, replica)
                        : Task.CompletedTask
                );
            }
        };
    }

    public override async Task CheckAsync()
    {
        foreach (PartitionCheck partition in cluster.Topic)
        {
            for (int waitedMs = 0; partition.CommittedEnd < EndOf(partition) && waitedMs < CatchUpMsMax; waitedMs += 100)
            {
                await _world.DelayAsync(100);
            }
            partition.Require(partition.CommittedEnd == EndOf(partition), $"The source ends at {EndOf(partition)}, and the copy does not.");
        }
    }

    private Offset EndOf(PartitionCheck partition) => _source[partition.Partition] is [.., var last] ? last.Header.NextOffset : Offset.Zero;

    private void Produce(PartitionCheck partition)
    {
        if (clients.AreWriting)
        {
            using RecordData batch = clients.BuildBatch(SimulatedProcess.Origin.ToUnixTimeMilliseconds() + (long)_world.NowMs);
            BatchPatch.SetBaseOffset(batch.Bytes.Span, EndOf(partition));
            _ = BatchHeader.TryRead(batch.Bytes.Span, out BatchHeader header);
            _source[partition.Partition].Add((header, batch.Bytes.ToArray()));
        }
    }

    // Stands in for the mirror's supervisor, which repeats its order for as long as the replica may lead.
    private async Task SuperviseAsync(SimulatedSilo silo, PartitionCheck partition, PartitionReplica replica)
    {
        MirrorSourceLeader[] leaders = [.. _source.Select(_ => new MirrorSourceLeader("source:9092", Epoch: 0))];
        var order = new MirrorTopicOrder(FixedTopic.Name, partition.TopicId, Guid.Empty, MirrorStep.Copying, CaughtUpMs: 0, leaders);
        var task = new PartitionTask(
            new(order.Name, partition.Partition),
            replica,
            _ => throw new NotSupportedException("These silos have no topics in which a resync could save records."),
            silo.Process,
            warning => partition.Require(false, warning),
            silo.Get<Attempts>()
        );
        using var metrics = new MirrorMetrics();
        var fetcher = new BrokerFetcher(
            "source",
            new Source(this, silo),
            new BytePace(silo.Process),
            metrics,
            silo.Process,
            silo.Get<Attempts>()
        );
        for (Task fetching = Task.CompletedTask; replica.MayLead && !replica.IsRemoved && !silo.IsStopping; )
        {
            task.Follow(order, cluster: null, CancellationToken.None);
            fetcher.Followers = task.Follower is { } follower ? [follower] : [];
            fetching = fetching.IsCompleted ? fetcher.RunAsync(CancellationToken.None) : fetching;
            MirrorPartitionReport before = task.Report();
            await Task.Delay(TimeSpan.FromMilliseconds(OrderIntervalMs), silo.Process);
            MirrorPartitionReport report = task.Report();
            partition.Require(!report.HasDiverged, $"The mirror claims: {report.Problem}");
            if (before.IsDone && report.IsDone && report.End > before.End)
            {
                _copyCount++;
                partition.Acknowledged([]);
            }
        }
        fetcher.Followers = [];
        task.CloseAsync().Ignore();
    }

    private RemoteRecords Read(int partition, Offset from) =>
        new(
            ErrorCode.None,
            Offset.Zero,
            EndOf(cluster.Topic[partition]),
            _source[partition]
                .Where(batch => batch.Header.NextOffset > from)
                .Take(_world.Pick(2, 40))
                .SelectMany(batch => batch.Bytes)
                .ToArray()
        );

    private sealed class Source(MirrorFeature mirror, SimulatedSilo silo) : ISourceRecords
    {
        public async Task<RemoteFetch> FetchAsync(
            IReadOnlyList<(RemotePartition Partition, Offset From)> wanted,
            int bytesMax,
            int waitMs,
            CancellationToken stop
        )
        {
            Dictionary<TopicPartition, RemoteRecords> found = wanted.ToDictionary(
                each => each.Partition.Name,
                each => mirror.Read(each.Partition.Name.Partition, each.From)
            );
            int delayMsMax = found.Values.All(records => records.Bytes.IsEmpty) ? 200 : 20;
            await Task.Delay(TimeSpan.FromMilliseconds(mirror._world.Between(1, delayMsMax)), silo.Process, stop);
            return new RemoteFetch(found, ThrottleMs: 0, Memory: Stream.Null);
        }

        public Task<Dictionary<TopicPartition, Offset>> ListStartOffsetsAsync(
            IReadOnlyCollection<RemotePartition> partitions,
            CancellationToken stop
        ) => Task.FromResult(partitions.ToDictionary(each => each.Name, _ => Offset.Zero));
    }
}
