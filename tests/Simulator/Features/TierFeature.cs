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
            foreach (PartitionCheck partition in cluster.Topic)
            {
                TierWriter? writer = null;
                silo.Repeat(500, async () => writer = await KeepAsync(silo.FindConfigured(partition), writer));
                silo.Repeat(1_000, () => silo.FindConfigured(partition)?.Log.MaintainAsync() ?? Task.CompletedTask);
            }
            // Every silo sweeps, as two controllers can for a while.
            silo.Repeat(5_000, () => new TierSweep(silo.Get<LogManager>().Tier!).RunAsync(CancellationToken.None));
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

    private static async Task<TierWriter?> KeepAsync(PartitionReplica? replica, TierWriter? writer)
    {
        if (replica is not { MayLead: true })
        {
            return null;
        }
        if (writer is not { HasEnded: false })
        {
            return await TierWriter.OpenAsync(replica.Log, (await replica.EnsureTermAsync()).Epoch, CancellationToken.None);
        }
        await writer.RetainAsync(CancellationToken.None);
        while (writer.IsUploadDue && await writer.UploadAsync(CancellationToken.None) > 0) { }
        await (writer.IsCheckDue ? writer.CheckAsync(CancellationToken.None) : Task.CompletedTask);
        return writer;
    }
}
