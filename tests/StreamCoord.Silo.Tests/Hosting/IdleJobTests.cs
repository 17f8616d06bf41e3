using Microsoft.Extensions.DependencyInjection;
using StreamCoord.Grains.Jobs;
using StreamCoord.Partitions;
using StreamCoord.Security;
using StreamCoord.Server;
using StreamCoord.TestSupport;
using StreamCoord.Topics;

namespace StreamCoord.Silo.Tests.Hosting;

[RunsIn(TestTier.Gate)]
public sealed class IdleJobTests
{
    /// <summary>These watch the disk and configure the replicas, which every silo needs.</summary>
    private static readonly string[] AlwaysFast = ["DiskWatch", "ReplicaConfigs"];

    [Fact]
    public async Task AFeature_HasAFastTimer_OnlyWhileItIsUsed()
    {
        CancellationToken stop = TestContext.Current.CancellationToken;
        await using StreamCoordServer server = await StreamCoordServer.StartAsync(new StreamCoordServerOptions(), stop);
        await WaitForFastJobsAsync();

        Dictionary<string, string> configs = new() { [TopicConfigs.Table] = "append", [TopicConfigs.KeyIndex] = "true" };
        await server.Client.Topics.CreateAsync("rows", configs: configs, cancellationToken: stop);
        configs = new() { [TopicConfigs.ZNodesPath] = "/app" };
        await server.Client.Topics.CreateAsync("changes", configs: configs, cancellationToken: stop);
        // A partition with one replica is opened by its first use.
        await server
            .Services.GetRequiredService<IGrainFactory>()
            .GetGrain<IPartitionGrain>($"{new TopicPartition("changes", 0)}")
            .Describe();
        ITeams teams = server.Services.GetRequiredService<ITeams>();
        await teams.SetAsync(new("shop", "shop.") { MaxStoredBytes = 1 }, isDryRun: false);
        await WaitForFastJobsAsync("ChangeFeeds", "MovedKeyProblems", "TableJob", "TeamSpace");

        await teams.SetAsync(new("shop", "shop."), isDryRun: false);
        await server.Client.Topics.DeleteAsync("rows", stop);
        await server.Client.Topics.DeleteAsync("changes", stop);
        await WaitForFastJobsAsync();

        Task WaitForFastJobsAsync(params string[] names) =>
            Poll.UntilAsync(() => ListFastJobs(server).SequenceEqual(names), state: () => string.Join(", ", ListFastJobs(server)));
    }

    private static IEnumerable<string> ListFastJobs(StreamCoordServer server) =>
        server
            .Services.GetServices<ILifecycleParticipant<ISiloLifecycle>>()
            .OfType<BackgroundJob>()
            .Where(job => job.Interval < TimeSpan.FromSeconds(5))
            .Select(job => job.GetType().Name)
            .Except(AlwaysFast)
            .Order();
}
