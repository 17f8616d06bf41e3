using System.Runtime.CompilerServices;
using StreamCoord.Grains.Jobs;
using StreamCoord.Grains.Tiering;
using StreamCoord.Log;
using StreamCoord.Log.Tiering;
using StreamCoord.Simulator.Checks;
using StreamCoord.Simulator.Clients;

namespace StreamCoord.Simulator.Features;

/// <summary>
/// Leaders upload and delete objects, and all replicas drop what is uploaded. Only committed records may reach the tier, and every record
/// that no client has deleted must stay readable.
/// </summary>
internal sealed class TierFeature(Cluster cluster, TopicClients clients) : Feature
{
    private readonly World _world = cluster.World;

    public override IEnumerable<(string Name, int Count)> Activity => [("uploads", cluster.Bucket.UploadCount)];

    public override void Start()
    {
        _world.Every(2_000, () => cluster.Bucket.IsDown = clients.AreVarying && _world.Chance(15));
        cluster.SiloStarted += silo =>
        {
            var around = new Surroundings(silo.Get<LogManager>().Tier!, (ITierCatalog)cluster.Bucket.Open(silo.Process));
            var limits = new TierLimits(silo.Process);
            ConditionalWeakTable<PartitionReplica, TieredReplica> tiered = [];
            foreach (PartitionCheck partition in cluster.Topic)
            {
                silo.Repeat(500, () =>
                {
                    if (silo.FindConfigured(partition) is { } replica)
                    {
                        tiered
                            .GetOrAdd(replica, _ => new(replica, around, limits, silo.Process, silo.Get<Attempts>()))
                            .Tick(CancellationToken.None);
                    }
                    return Task.CompletedTask;
                });
                silo.Repeat(1_000, () => silo.FindConfigured(partition)?.Log.Maintenance.MaintainAsync() ?? Task.CompletedTask);
            }
            // Every silo sweeps, as two controllers can for a while.
            silo.Repeat(5_000, () => new TierSweep(around.Tier).RunAsync(CancellationToken.None));
        };
    }

    public override async Task CheckAsync()
    {
        foreach (PartitionCheck partition in cluster.Topic)
        {
            await partition.CheckReadableAsync(from =>
                new PartitionClient(_world.Pick(cluster.Serving), partition).FetchAsync(new FetchRequest(from, 4_000, MaxWaitMs: 0))
            );
        }
    }

    private sealed record Surroundings(Tier Tier, ITierCatalog Catalog) : ITierCluster
    {
        public string KnownFolder => Bucket.Folder;

        public string FindName(TopicId topicId) => FixedTopic.Name;

        public Task<IReadOnlyList<ReplicaRecords>> ListFollowersAsync(TierPartition partition) =>
            Task.FromResult<IReadOnlyList<ReplicaRecords>>([]);

        public Task<bool> IsTieringOffAsync(TopicId topicId) => Task.FromResult(false);
    }
}
