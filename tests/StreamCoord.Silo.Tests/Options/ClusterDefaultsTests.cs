using Microsoft.Extensions.Configuration;
using StreamCoord.Silo.Options;

namespace StreamCoord.Silo.Tests.Options;

public sealed class ClusterDefaultsTests
{
    private const string OneHost = "--cluster 127.0.0.1:7001,127.0.0.1:7002,127.0.0.1:7003";

    [Theory]
    [InlineData($"--node 1 {OneHost}", "127.0.0.1:7001", "127.0.0.1:8080")]
    [InlineData($"--node 3 {OneHost}", "127.0.0.1:7003", "127.0.0.1:8082")]
    [InlineData($"--node 3 --http 80 {OneHost}", "127.0.0.1:7003", "127.0.0.1:80")]
    [InlineData("--node 7 --cluster 127.0.0.1", "127.0.0.1:11110", "127.0.0.1:8080")]
    public async Task Listeners_FollowTheSilosEntry(string arguments, string quorum, string http)
    {
        SiloOptionsSet options = await ReadAsync(arguments);

        Assert.Equal((quorum, http), ($"{options.Cluster.Endpoint}", $"{options.Listeners.Http}"));
        Assert.Equal(3, options.Topics.DefaultReplicationFactor);
    }

    [Theory]
    [InlineData($"--node 4 {OneHost}", "position 4")]
    [InlineData($"--move-to quorum {OneHost}", "set both")]
    [InlineData("--cluster 127.0.0.1,127.0.0.1", "list each silo once")]
    [InlineData("--cluster 127.0.0.1:x", "is not a host")]
    public async Task AMistake_IsNamed(string arguments, string reason) =>
        Assert.Contains(
            reason,
            (await Assert.ThrowsAsync<StartRefusedException>(() => ReadAsync(arguments))).Message,
            StringComparison.Ordinal
        );

    private static async Task<SiloOptionsSet> ReadAsync(string arguments)
    {
        IConfiguration configuration = new ConfigurationBuilder().AddInMemoryCollection(CommandLine.Parse(arguments.Split(' '))).Build();
        await ClusterDefaults.ApplyAsync(configuration);
        return SiloOptionsSet.Read(configuration);
    }
}
