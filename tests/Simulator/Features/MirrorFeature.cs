using StreamCoord.Clocks;
using StreamCoord.Grains.Mirrors;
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
                (PartitionFollower Follower, LeaderTerm Term)? copy = null;
                silo.Repeat(100, async () =>
                {
                    copy = copy is { Term.HasEnded: false } ? copy : await BeginAsync(silo, partition);
                    if (copy is var (follower, term))
                    {
                        Fetch(silo, partition, follower, term);
                    }
                });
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

    private static async Task<(PartitionFollower, LeaderTerm)?> BeginAsync(SimulatedSilo silo, PartitionCheck partition)
    {
        if (silo.FindConfigured(partition) is not { MayLead: true } replica)
        {
            return null;
        }
        (var name, LeaderTerm term) = (new TopicPartition("mirrored", partition.Partition), await replica.EnsureTermAsync());
        var source = new RemotePartition(name, Guid.Empty, "source:9092", LeaderEpoch: 0);
        return (
            new PartitionFollower(new MirroredLog(name, term), source, silo.Process, warning => partition.Require(false, warning)),
            term
        );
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

    // As the real fetcher, this does not wait for the append before it plans the next fetch.
    private void Fetch(SimulatedSilo silo, PartitionCheck partition, PartitionFollower follower, LeaderTerm term)
    {
        partition.Require(!follower.HasDiverged, $"The mirror claims: {follower.Problem}");
        if (follower.Plan(silo.Process.Read().SteadyMs) is { } fetch)
        {
            byte[] bytes =
            [
                .. _source[partition.Partition]
                    .Where(batch => batch.Header.NextOffset > fetch.From)
                    .Take(_world.Pick(2, 40))
                    .SelectMany(batch => batch.Bytes),
            ];
            var records = new RemoteRecords(ErrorCode.None, Offset.Zero, EndOf(partition), bytes);
            silo.Process.After(_world.Between(1, 20), () => _world.Spawn(async () =>
                {
                    Offset before = term.Log.HighWatermark;
                    await follower.TakeAsync(fetch, records, silo.Process.Read());
                    if (silo.Process.IsAlive && !term.HasEnded && term.Log.HighWatermark > before)
                    {
                        _copyCount++;
                        partition.Acknowledged([]);
                    }
                }));
        }
    }
}
