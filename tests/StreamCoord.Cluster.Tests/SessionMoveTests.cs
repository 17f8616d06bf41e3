using System.Diagnostics;
using StreamCoord.Cluster.Tests.Running;
using StreamCoord.TestSupport;

namespace StreamCoord.Cluster.Tests;

/// <summary>Tests ZooKeeper clients that connect to another silo while their old connections are still open.</summary>
[Collection(nameof(OneCluster))]
public sealed class SessionMoveTests(SharedCluster shared)
{
    private static readonly TimeSpan Limit = RealTime.Limit(seconds: 120);

    [Fact]
    public Task ExactlyOneSilo_SaysThatItLeads() =>
        shared.RunAsync(async cluster =>
        {
            string[] modes = await Task.WhenAll(
                cluster.Nodes.Select(async node =>
                    (await TestCluster.SendAsync(node, HttpMethod.Get, "/commands/server_stats"))!
                        .Json.GetProperty("server_stats")
                        .GetProperty("server_state")
                        .GetString()!
                )
            );

            Assert.Equal(["follower", "follower", "leader"], modes.Order());
        });

    [Fact]
    public Task ListOfServers_HasEverySilo() => shared.RunAsync(cluster => cluster.AwaitServerListAsync());

    [Fact]
    public Task OlderConnection_AtAnotherSilo_WritesNothingAnyMore() =>
        shared.RunAsync(async cluster =>
        {
            string[] arguments =
            [
                Path.Combine(AppContext.BaseDirectory, "moved_session.py"),
                cluster.Nodes[0].ZooKeeper!,
                cluster.Nodes[1].ZooKeeper!,
                "/moved-session",
            ];
            using Process process = Process.Start(
                new ProcessStartInfo("/usr/bin/python3", arguments) { RedirectStandardOutput = true, RedirectStandardError = true }
            )!;
            Task<string> errors = process.StandardError.ReadToEndAsync(CancellationToken.None);
            try
            {
                string told = await process
                    .StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken)
                    .WaitAsync(Limit, TestContext.Current.CancellationToken);
                Assert.True(told == "same session: ConnectionLoss, newer\n", told + await errors);
            }
            finally
            {
                if (!process.HasExited)
                {
                    process.Kill();
                }
            }
        });
}
